//go:build integration && unix

package servers

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const partNote = " only part of the log: "

// expectPartNote runs a command that must succeed with one note on stderr, or with none if want is "". It returns stdout.
func expectPartNote(t *testing.T, want, command string, args ...string) string {
	t.Helper()
	p := harness.Start(t, harness.Command{Args: append([]string{harness.Program(t, "collector"), command}, args...)})
	p.WaitOK()
	_, note, _ := strings.Cut(p.Stderr(), partNote)
	note, rest, _ := strings.Cut(note, "\n")
	if note != want || strings.Contains(rest+p.Stdout(), partNote) {
		t.Errorf("%s %v: want the note %q, once and on stderr; got:\n%s", command, args, want, p.Output())
	}
	return p.Stdout()
}

// startPart starts "collector run", which unlike a testCollector answers on the directory's socket.
func startPart(t *testing.T, url, dir string, flags ...string) *harness.Process {
	t.Helper()
	args := []string{harness.Program(t, "collector"), "run", "--nats-url", url, "--dir", dir}
	p := harness.Start(t, harness.Command{Args: append(args, flags...)})
	harness.Until(t, "the collector to be healthy", func() bool { return status.Target{Dir: dir}.Health(t.Context()) == nil })
	return p
}

func TestEveryReaderNotesMissingPartitions(t *testing.T) {
	t.Parallel()
	url := serve(t, mapping).URL
	a, b := t.TempDir(), t.TempDir()
	startPart(t, url, a, "--partitions", "0-3/12")
	startPart(t, url, b, "--partitions", "4-11/12")
	const want = "it covers partitions 0-3 of 12"
	for _, command := range []string{"logs", "errors", "query", "fields", "jobs", "tasks", "verify", "stats"} {
		stdout := expectPartNote(t, want, command, "--dir", a)
		if command == "errors" && strings.TrimSpace(stdout) != "nothing went wrong" {
			t.Errorf("errors printed %q, want the line that scripts match", stdout)
		}
		expectPartNote(t, "", command, "--dir", a, "--dir", b)
	}

	var diagnostics strings.Builder
	c, err := consumer.Start(t.Context(), consumer.Config{Dir: a, Diagnostics: slog.New(slog.NewTextHandler(&diagnostics, nil))})
	testutil.Must(t, err)
	for _, err := range c.Records(t.Context()) {
		testutil.Must(t, err) // not even a Gap
	}
	testutil.Must(t, c.Close())
	if strings.Count(diagnostics.String(), want) != 1 {
		t.Errorf("the consumer's diagnostics are %q, want one note", &diagnostics)
	}
}

func TestAnswersNameTheAppsThatTheyCover(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	url := serve(t, "").URL
	a, b := t.TempDir(), t.TempDir()
	etl := startPart(t, url, a, "--apps", "etl")
	trials := startPart(t, url, b, "--apps", "trials")
	expectPartNote(t, "it covers the apps etl, trials", "stats", "--dir", a, "--dir", b)
	trials.Kill()
	const want = "it covers the app etl"
	expectPartNote(t, want, "stats", "--nats-url", url)
	expectPartNote(t, want, "tasks", "--nats-url", url)
	expectPartNote(t, want, "tasks", "--dir", a, "--dir", b)
	expectPartNote(t, "", "tasks", "--nats-url", url, "--filter", "app=etl")
	for question, note := range map[string]string{
		"--app=etl":                      "",
		"--filter=app=etl n=0":           "",
		"--app=trials":                   want,
		"--app=e*":                       want,
		"--filter=app!=etl":              want,
		"--filter=not app=etl":           want,
		"--filter=app=etl or n=0":        want,
		"--filter=app=etl or app=trials": want,
	} {
		expectPartNote(t, note, "logs", "--dir", a, question)
	}
	etl.Kill()
	startPart(t, url, a)
	expectPartNote(t, "", "stats", "--nats-url", url)
	expectPartNote(t, "", "errors", "--dir", a)
}
