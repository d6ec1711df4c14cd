//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func reference(t *testing.T, name string) listing.Page {
	return listing.Read(t, "../../docs/reference/"+name)
}

// startScript starts a shell script in dir, with logbraid in PATH and its stderr on stdout.
func startScript(t *testing.T, dir, script string, env ...string) *harness.Process {
	path := "PATH=" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH")
	return harness.Start(t, harness.Command{Args: []string{"sh", "-c", "exec 2>&1\n" + script}, Dir: dir, Env: append(env, path)})
}

// Each console listing runs in an empty directory, and prints what the page shows.
func TestReferenceManualExamples(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	varying := regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z|\b[A-Z2-7]{10}\b|pid=\d+| +`)
	for _, name := range []string{"formats.md", "handlers.md", "metrics.md", "settings.md"} {
		for i, l := range reference(t, name).In("console") {
			t.Run(name+"/"+strconv.Itoa(i), func(t *testing.T) {
				t.Parallel()
				if strings.Contains(l.Text, "curl") {
					needs.Program(t, "curl")
				}
				l.Text = strings.ReplaceAll(l.Text, "9464", strconv.Itoa(freeport.Get(t)))
				script, want := l.Script(), l.Output()
				p := startScript(t, t.TempDir(), script)
				p.Wait()
				got := strings.TrimSpace(p.Stdout())
				if varying.ReplaceAllString(got, "_") != varying.ReplaceAllString(strings.TrimSpace(want), "_") {
					t.Errorf("%sprints\n%s\nbut the page shows\n%s", script, got, want)
				}
			})
		}
	}
}

// The collector takes the batch that the wire format's example shows, and sends that reply.
func TestWireFormatExample(t *testing.T) {
	t.Parallel()
	shown := map[string]string{}
	for line := range strings.Lines(reference(t, "wire-format.md").In("text")[0].Text) {
		part, text, _ := strings.Cut(line, " ")
		shown[part] = strings.TrimSpace(text)
	}
	r := harness.External(t, harness.CollectorSpec{})
	key, value, _ := strings.Cut(shown["header"], ": ")
	batch := &nats.Msg{Subject: shown["subject"], Header: nats.Header{key: {value}}, Data: []byte(shown["payload"] + "\n")}
	reply, err := r.Server.Connect().RequestMsg(batch, harness.HangTimeout)
	testutil.Must(t, err)
	if string(reply.Data) != shown["reply"] {
		t.Errorf("the reply is %q, but the page shows %q", reply.Data, shown["reply"])
	}
	if lines := r.Lines(shown["payload"]); len(lines) != 1 {
		t.Errorf("the log has the payload %d times", len(lines))
	}
}

// Every message that troubleshooting.md quotes in a text listing appears when its cause is reproduced. "..." matches any text.
func TestTroubleshootingMessages(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	server := harness.StartServer(t, harness.ServerSpec{Config: `
		authorization { users = [{user: all, password: p}, {user: w1, password: p, permissions: {publish: "logs.etl.w1"}}] }
		mappings { "logs.mapped.w1": "logs.mapped.w2" }`})
	dir := t.TempDir()
	start := func(script string) *harness.Process {
		return startScript(t, dir, script, "LOGBRAID_NATS_URL="+server.URL, "LOGBRAID_NATS_USER=all", "LOGBRAID_NATS_PASSWORD=p")
	}
	var printed string
	run := func(script string) string {
		p := start(script)
		p.Wait()
		printed += p.Stdout() + "\n"
		return p.Stdout()
	}
	awaitHealth := func(text string) {
		harness.Until(t, text, func() bool { return strings.Contains(run("logbraid healthcheck && echo passed"), text) })
	}
	// awaitWarning keeps a worker alive until it has printed a text, which would otherwise race with its close timeout.
	awaitWarning := func(text, worker string) {
		p := start(worker + ` -- sh -c 'echo hi; until rm seen 2>/dev/null; do sleep 0.05; done'`)
		harness.Until(t, text, func() bool { return strings.Contains(p.Stdout(), text) })
		testutil.Must(t, os.WriteFile(filepath.Join(dir, "seen"), nil, 0o600))
		p.Wait()
		printed += p.Stdout() + "\n"
	}
	const worker = ` logbraid exec --close-timeout 1s --buffer-dir "$(mktemp -d buffer.XXXXXX)" --app `
	const alone = `unset LOGBRAID_NATS_URL LOGBRAID_NATS_USER LOGBRAID_NATS_PASSWORD; `

	awaitWarning("does not permit", "LOGBRAID_NATS_USER=w1"+worker+"etl --worker w2")
	collector := start("exec logbraid collect")
	awaitHealth("passed")
	run("logbraid collect")
	awaitWarning("mappings", worker+"mapped --worker w1")
	awaitHealth("rejecting")
	collector.Signal(syscall.SIGTERM)
	collector.Wait()
	server.Kill()
	awaitWarning("connection refused", worker+"etl")
	awaitWarning("connection refused", "logbraid run --close-timeout 100ms --buffer-dir kept")
	start("exec logbraid collect")
	awaitHealth("connection refused")
	run(alone + "logbraid run --dir full --buffer 64KiB --overflow shed -- seq 100000 >/dev/null")

	for _, l := range reference(t, "troubleshooting.md").In("text") {
		for line := range strings.Lines(l.Text) {
			pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(line)), `\.\.\.`, ".*")
			if !regexp.MustCompile(pattern).MatchString(printed) {
				t.Errorf("nothing printed %s", line)
			}
		}
	}
	if t.Failed() {
		t.Log(printed)
	}
}
