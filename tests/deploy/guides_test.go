//go:build integration && linux

package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// linkRepository makes the shell's directory look like the repository's root, as far as listings need it.
func (s *shell) linkRepository() {
	s.t.Helper()
	deploy, err := filepath.Abs("../../deploy")
	if err == nil {
		err = os.Symlink(deploy, filepath.Join(s.dir, "deploy"))
	}
	testutil.Must(s.t, err)
}

func TestGuideOwnServer(t *testing.T) {
	newShell(t, "own-nats.md").runListings("logbraid logs --worker w1")
}

func TestGuideStreamDelivery(t *testing.T) {
	newShell(t, "own-nats.md").runListings("--jetstream", "logged without a collector")
}

func TestGuideNATSRoles(t *testing.T) {
	need(t, "openssl")
	s := newShell(t, "own-nats.md")
	s.linkRepository()
	s.runListings("mkdir -m 700 secrets", "logged with a password")
}

func TestGuideSplitByApp(t *testing.T) {
	s := newShell(t, "scaling.md")
	s.must("nats-server --addr 127.0.0.1 &")
	s.runListings("--apps search")
	s.must("for app in etl search; do logbraid exec --app $app -- echo from $app; done")
	s.awaitOutput("grep -o 'from [a-z]*$' logs-*/app.log", "logs-etl/app.log:from etl\nlogs-search/app.log:from search\n")
}

func TestGuidePartitions(t *testing.T) {
	s := newShell(t, "scaling.md")
	s.write("server.conf", s.page.With("mappings {").Text)
	s.runListings("-c server.conf", "logbraid verify logs-a")
}

func TestGuideFailover(t *testing.T) {
	s := newShell(t, "scaling.md")
	s.write("server.conf", s.page.With("mappings {").Text)
	s.must(s.page.With("-c server.conf").Steps()[0].Command)
	s.runListings("--dir logs-a1")
}

// node and java are scripts that send one record, as an SDK does with the variables that it gets.
func TestGuideOTLPInput(t *testing.T) {
	need(t, "curl")
	s := newShell(t, "opentelemetry.md")
	for _, sdk := range []string{"node", "java"} {
		s.write(sdk, `#!/bin/sh
curl -sf -o /dev/null "$OTEL_EXPORTER_OTLP_LOGS_ENDPOINT" -H "Authorization: Bearer ${OTEL_EXPORTER_OTLP_LOGS_HEADERS#*%20}" \
  --json '{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"from `+sdk+`"}}]}]}]}'`)
	}
	s.runListings("tail -f /dev/null", "logbraid logs --grep hello", "node app.js")
	s.run("kill $(jobs -p); wait")
	s.runListings("-jar load.jar")
	s.awaitOutput("grep -o 'otlp] from [a-z]*' logs/app.log", "otlp] from node\notlp] from java\n")
}

func TestGuideOTLPBehindNginx(t *testing.T) {
	need(t, "curl")
	need(t, "nginx")
	s := newShell(t, "opentelemetry.md")
	ca := authority.New(t, "private")
	cert, key := ca.Issue(t, "127.0.0.1")
	s.write("ca.pem", ca.PEM)
	s.write("logs.pem", cert)
	s.write("logs-key.pem", key)
	s.write("nginx.conf", fmt.Sprintf(`daemon off; master_process off; pid pid; events {}
		http { access_log off; client_body_temp_path b; proxy_temp_path p; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s; %s }`,
		strings.ReplaceAll(s.page.With("proxy_pass").Text, "/etc/ssl/", "")))
	s.must(`nginx -p . -e stderr -c nginx.conf & logbraid run --otlp-listen 14318 -- tail -f /dev/null &`)
	steps := s.page.With("logbraid logs --grep hello").Steps()
	s.until(strings.Replace(steps[0].Command, "http://", "--fail --cacert ca.pem https://", 1))
	s.awaitOutput(steps[1].Command, steps[1].Output)
}

func TestGuideExport(t *testing.T) {
	need(t, "curl")
	need(t, "victoria-logs")
	s := newShell(t, "opentelemetry.md")
	s.must("victoria-logs -httpListenAddr=127.0.0.1:9428 &")
	s.until("curl -f http://127.0.0.1:9428/health")
	s.runListings("echo order placed")
}

func TestGuideExportWithoutReceiver(t *testing.T) {
	want := regexp.MustCompile(`OTLP export is incomplete \(.*connection refused\); the next start on this log directory sends the rest`)
	out, _ := newShell(t, "opentelemetry.md").run("logbraid run --handler otlp://127.0.0.1:4319 -- true")
	if !want.MatchString(out) {
		t.Errorf("got %q, want it to contain %q", out, want)
	}
}

// systemd accepts the guide's service, and its command line logs and prints. echo takes the place of gunicorn.
func TestGuideWrappedSystemdService(t *testing.T) {
	need(t, "systemd-analyze")
	dir := t.TempDir()
	unit := strings.NewReplacer("/usr/local/bin/logbraid", `"`+harness.Program(t, "logbraid")+`"`, "/var/log/shop", `"`+dir+`"`, "/usr/bin/gunicorn", "echo serving").
		Replace(listing.Read(t, "../../docs/guides/systemd.md").With("LogsDirectory=shop").Text)
	path := filepath.Join(t.TempDir(), "shop.service")
	testutil.Must(t, os.WriteFile(path, []byte(unit), 0o644))
	if out := run(t, "systemd-analyze", "verify", path); out != "" {
		t.Error(out)
	}
	_, command, _ := strings.Cut(unit, "ExecStart=")
	command, _, _ = strings.Cut(command, "\n")
	if out := run(t, "sh", "-ec", command+`; cat "$0/app.log"`, dir); !listing.Matches("serving shop:app\n...\n...] serving shop:app\n...\n", out) {
		t.Error(out)
	}
}

// The guide's installation runs on copies of the system's directories. No systemd is running, so systemctl only enables the unit,
// and the test starts it from what the installed unit says.
func TestGuideInstallsTheUnit(t *testing.T) {
	for _, tool := range []string{"systemctl", "useradd", "setpriv"} {
		need(t, tool)
	}
	s := newShell(t, "systemd.md")
	root, err := filepath.Abs("../..")
	testutil.Must(t, err)
	goEnv, err := exec.Command("go", "env").Output()
	testutil.Must(t, err)
	s.write("go.env", strings.Join(regexp.MustCompile(`(?m)^(GOCACHE|GOMODCACHE|GOFLAGS|CGO_ENABLED)=.*`).FindAllString(string(goEnv), -1), "\n"))
	s.write("root", root)
	s.must(`set -a && . ./go.env && set +a && cp "$(command -v logbraid)" . && go=$(go env GOROOT)/bin && PATH=$go:$PATH`)
	s.must("cp -a /etc etc && mount --bind etc /etc && for dir in /usr/local/bin /var/log; do mount -t tmpfs tmpfs $dir || exit; done")
	s.must(`systemctl() { [ "$2" = --now ] && command systemctl --root=/ "$1" "$3"; }`)
	s.must(`(set -e; cd "$(cat root)"` + "\n" + s.page.With("systemctl enable").Text + ")")
	s.must(`[ "$(stat -c '%a %U' /etc/logbraid/collector.env)" = '600 root' ]`) // settings hold secrets

	s.must(`setting() { sed -n "s/^$1=-\?//p" /etc/systemd/system/multi-user.target.wants/logbraid-collector.service; }`)
	s.must(`user=$(setting User) && install -d -o $user -m $(setting LogsDirectoryMode) /var/log/$(setting LogsDirectory)`)
	s.must("nats-server --addr 127.0.0.1 &")
	s.must(`settings=$(setting Environment | grep ^LOGBRAID_ && cat $(setting EnvironmentFile))`)
	s.must("env -C / $settings setpriv --reuid $user --regid $user --clear-groups $(setting ExecStart) &")
	s.until("logbraid healthcheck --dir /var/log/logbraid")
	s.must("logbraid exec --app etl --worker w1 -- echo table loaded")
	s.awaitOutput("logbraid logs --dir /var/log/logbraid --app etl", "... stdout[w1] table loaded\n")
}

// A reader at the hub gets the records of masters that were given the guide's variable.
func TestGuideHub(t *testing.T) {
	s := newShell(t, "consumers.md")
	s.write("hub.conf", "leafnodes { listen: 127.0.0.1:7422, authorization { user: user, password: password } }")
	s.must("nats-server --addr 127.0.0.1 -c hub.conf &")
	s.must("logbraid logs --nats-url nats://127.0.0.1:4222 >seen &")
	s.must(strings.Replace(s.page.With("LOGBRAID_HUB").Text, "logs.example.com", "127.0.0.1", 1))
	for _, app := range []string{"etl", "search"} {
		// A live reader gets only what is logged after its subscription has reached the master.
		const job = `until grep -q "from $0" seen; do echo "from $0"; sleep 0.1; done`
		s.must(fmt.Sprintf("logbraid run --dir %[1]s --app %[1]s -- sh -c '%[2]s' %[1]s", app, job))
	}
}

// The drill of docs/guides/operate.md, as it is written there, after an outage from a full disk.
func TestGuideFailureDrill(t *testing.T) {
	s := newShell(t, "operate.md")
	s.must("unset LOGBRAID_CLOSE_TIMEOUT") // the harness raises it, and the last worker outlives the server
	s.must("mkdir disk && mount -t tmpfs -o size=24m tmpfs disk")
	s.runListings("--app drill")
	s.must("! head -c 30m /dev/zero >disk/other")
	s.awaitOutput("! logbraid healthcheck --dir disk/logs", "logbraid: cannot commit: ... no space left on device\n")
	s.must("rm disk/other")
	s.until("logbraid healthcheck --dir disk/logs")
	s.runListings("mkdir -m 750 backup", "cp -a disk/logs moved")
	// The restore must lose something.
	s.until("[ $(wc -l <moved/app.jsonl) -gt $(($(wc -l <backup/app.jsonl) + 9)) ]")
	s.runListings("cp -a backup moved")
	s.until("logbraid verify moved | grep 'NOT whole: [1-9][0-9]* lost, 0 twice, 0 out of order, 0 torn'")
	s.runListings("kill $(jobs -p)")
	s.must("umount disk")
}
