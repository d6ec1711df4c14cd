//go:build integration && unix

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

const defaultHandlerHint = "; add the handler default:// to keep every record"

func TestSummaryCountsRecordsThatReachNoFile(t *testing.T) {
	const (
		errorsOnly = "--handler 'file://logs/errors.log?level=error' "
		command    = ` -- printf 'INFO:x:red\nINFO:x:blue\n'`
		both       = "2 records reached no file: no file handler matches them" + defaultHandlerHint + "\n"
	)
	j := newJob(t)
	for _, tt := range []struct{ flags, want string }{
		{errorsOnly + "--handler default://", "logbraid: 2 records in logs\n"},
		{errorsOnly, "logbraid: 0 records in logs\nlogbraid: " + both},
		{errorsOnly + "--quiet", ""},
		{"--handler 'file://logs/red.log?filter=red' --handler 'file://logs/blue.log?filter=blue'", "logbraid: 2 records in logs\n"},
		{"--handler 'json://logs/red.jsonl?filter=red'",
			"logbraid: 1 record in logs\nlogbraid: 1 record reached no file: no file handler matches it\n"},
	} {
		_, stderr := j.shell("logbraid run --strict " + tt.flags + command + "; echo $? >&2")
		j.equal(tt.flags, stderr, tt.want+"0")
	}
	_, report := j.shell("logbraid run --json " + errorsOnly + command)
	for _, want := range []string{`"written":2,`, `"no_file":2,`, `"state":"complete"`} {
		j.equal(want+" in "+report, strings.Contains(strings.ReplaceAll(report, " ", ""), want), true)
	}
	embedded := j.program(harness.Program(t, "embedded"),
		"--handler", "file://logs/errors.log?level=error", "--", "seq", "2")
	embedded.WaitOK()
	table := strings.TrimSpace(embedded.Stdout())
	j.equal(table, strings.Contains(table, both), true)
	j.equal(table, strings.HasSuffix(table, "complete: every accepted record reached the collector"), true)
}

func TestScriptIsWarnedIfItsLogHasNoFile(t *testing.T) {
	const script = `import logging, sys, logbraid
logbraid.setup_logging(dir="logs", handlers=sys.argv[1:])
logging.info("red")
logging.info("blue")
`
	const console = "console://stderr?level=error"
	j := newScript(t)
	for _, tt := range []struct {
		handlers []string
		want     string
	}{
		{[]string{console, "default://"}, ""},
		{[]string{console}, "logbraid: 2 records reached no file: no file handler matches them" + defaultHandlerHint},
		{[]string{console, "file://errors.log?level=error"}, ""},
	} {
		j.equal(strings.Join(tt.handlers, " "), strings.TrimSpace(j.script(script, tt.handlers...).Stderr()), tt.want)
	}
}

func TestSharedJobsCountTheirOwnRecordsThatReachNoFile(t *testing.T) {
	j := newJob(t, "LOGBRAID_HANDLERS=file://logs/third.log?filter=msg=*3")
	first := j.printer("a")
	j.jobID("a")
	second := j.printer("b")
	first.Send("3")
	second.Send("3")
	harness.Until(t, "the third rows", func() bool { return strings.Count(j.read("logs/third.log"), "row 3") == 2 })
	summary := func(noFile string) string {
		return "logbraid: 1 record in logs\nlogbraid: " + noFile +
			" records reached no file: no file handler matches them" + defaultHandlerHint + "\n"
	}
	_, stderr := j.shell("logbraid run -- seq 9")
	j.equal("a job that joins", stderr+"\n", summary("8"))

	first.CloseInput()
	first.WaitOK()
	j.equal("the job that held the directory", first.Stderr(), summary("2"))

	second.Send("4")
	second.CloseInput()
	second.WaitOK()
	j.equal("the job that took over", second.Stderr(), summary("6"))
}
