//go:build linux

package deploy

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/authority"
	"github.com/logbraid/logbraid/tests/harness"
	"github.com/logbraid/logbraid/tests/listing"
)

// linkRepository makes the shell's directory look like the repository's root, as far as listings need it.
func (s *shell) linkRepository() {
	s.t.Helper()
	deploy, err := filepath.Abs("../../deploy")
	if err == nil {
		err = os.Symlink(deploy, filepath.Join(s.dir, "deploy"))
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func TestGuideOwnServer(t *testing.T) {
	newShell(t, "own-nats.md").follow("logbraid logs --worker w1", "logbraid healthcheck")
}

func TestGuideStreamDelivery(t *testing.T) {
	newShell(t, "own-nats.md").follow("--jetstream", "logged without a collector")
}

func TestGuideRoles(t *testing.T) {
	need(t, "openssl")
	s := newShell(t, "own-nats.md")
	s.linkRepository()
	s.follow("mkdir -m 700 secrets", "logged with a password")
}

func TestGuideShareByApp(t *testing.T) {
	s := newShell(t, "several-machines.md")
	s.must("nats-server --addr 127.0.0.1 &")
	s.follow("--apps search")
	s.must("for app in etl search; do logbraid exec --app $app -- echo from $app; done")
	s.shows("grep -o 'from [a-z]*$' logs-*/app.log", "logs-etl/app.log:from etl\nlogs-search/app.log:from search\n")
}

func TestGuidePartitions(t *testing.T) {
	s := newShell(t, "several-machines.md")
	s.write("server.conf", s.page.With("mappings {").Text)
	s.follow("-c server.conf", "logbraid verify logs-a")
}

func TestGuideFailover(t *testing.T) {
	s := newShell(t, "several-machines.md")
	s.write("server.conf", s.page.With("mappings {").Text)
	s.must(s.page.With("-c server.conf").Steps()[0].Command)
	s.follow("--dir logs-a1")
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
	s.follow("tail -f /dev/null", "logbraid logs --grep hello", "node app.js")
	s.run("kill $(jobs -p); wait")
	s.follow("-jar load.jar")
	s.shows("grep -o 'otlp] from [a-z]*' logs/app.log", "otlp] from node\notlp] from java\n")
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
	s.shows(steps[1].Command, steps[1].Output)
}

func TestGuideExport(t *testing.T) {
	need(t, "curl")
	need(t, "victoria-logs")
	s := newShell(t, "opentelemetry.md")
	s.must("victoria-logs -httpListenAddr=127.0.0.1:9428 &")
	s.until("curl -f http://127.0.0.1:9428/health")
	s.follow("echo order placed")
}

func TestGuideExportWithoutReceiver(t *testing.T) {
	newShell(t, "opentelemetry.md").follow("OTLP export is incomplete")
}

// systemd accepts the guide's service, and its command line logs and prints. echo takes the place of gunicorn.
func TestGuideServiceWithALog(t *testing.T) {
	need(t, "systemd-analyze")
	dir := t.TempDir()
	unit := strings.NewReplacer("/usr/local/bin/logbraid", `"`+harness.Program(t, "logbraid")+`"`, "/var/log/shop", `"`+dir+`"`, "/usr/bin/gunicorn", "echo serving").
		Replace(listing.Read(t, "../../docs/guides/deploy.md").With("[Service]").Text)
	path := filepath.Join(t.TempDir(), "shop.service")
	if err := os.WriteFile(path, []byte(unit), 0o644); err != nil {
		t.Fatal(err)
	}
	if out := run(t, "systemd-analyze", "verify", path); out != "" {
		t.Error(out)
	}
	_, command, _ := strings.Cut(unit, "ExecStart=")
	command, _, _ = strings.Cut(command, "\n")
	if out := run(t, "sh", "-ec", command+`; cat "$0/app.log"`, dir); !listing.Matches("serving shop:app\n...\n...] serving shop:app\n...\n", out) {
		t.Error(out)
	}
}

// The guide installs the collector where the unit looks for it. The commands that would change this machine are only compared.
func TestGuideInstallsTheUnit(t *testing.T) {
	install := listing.Read(t, "../../docs/guides/deploy.md").With("systemctl enable").Text
	unit, _ := os.ReadFile(adapted(t, "systemd/logbraid-collector.service"))
	for command, setting := range map[string]string{
		"-o /usr/local/bin/collector ./cmd/collector\n": "ExecStart=/usr/local/bin/collector ",
		"useradd --system logbraid\n":                   "User=logbraid\n",
		">/etc/logbraid/collector.env\n":                "EnvironmentFile=-/etc/logbraid/collector.env\n",
		"cp deploy/systemd/logbraid-collector.service ": "[Install]",
	} {
		if !strings.Contains(install, command) || !strings.Contains(string(unit), setting) {
			t.Errorf("the guide needs %q, and the unit %q", command, setting)
		}
	}
}
