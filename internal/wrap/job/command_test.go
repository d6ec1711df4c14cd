package job

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }

func TestLoggedCommandOmitsArgumentsExceptScript(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"report.py", "my job.sh", "nightly", "app.jar", "data.csv"} {
		testutil.Must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	for args, want := range map[string]string{
		"pg_dump|postgres://me:secret@db/shop":           "pg_dump",
		"./backup|secret|data.csv":                       "./backup",
		"/usr/bin/python3.11|-W|ignore|report.py|secret": "/usr/bin/python3.11 report.py",
		"python3|report.py|-m|secret":                    "python3 report.py",
		"python3|-u|-m|jobs.load|secret":                 "python3 -m jobs.load",
		"python3|-m":                                     "python3",
		"python3|-c|print('secret')|report.py":           "python3 -c",
		"sh|-ec|curl -u secret":                          "sh",
		"bash|-e|nightly|secret":                         "bash nightly",
		"sh|my job.sh":                                   "sh 'my job.sh'",
		"uv|run|report.py|--key|secret":                  "uv ... report.py",
		"java|-Dkey=secret|-jar|app.jar":                 "java ... app.jar",
		"python3|-mjson.tool|secret":                     "python3 -mjson.tool",
		"login|secret.py":                                "login",
	} {
		if got := (Job{Args: strings.Split(args, "|"), Dir: dir}).command(false); got != want {
			t.Errorf("%s: %s, want %s", args, got, want)
		}
	}
}

func TestLoggedCommandWithAllArguments(t *testing.T) {
	j := Job{Args: []string{"sh", "-c", "echo 'it'", "", "--key=a/b"}}
	if got, want := j.command(true), `sh -c 'echo '\''it'\''' '' --key=a/b`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	j.Args = append(j.Args, strings.Repeat("ä", maxCommandLen))
	if got := j.command(true); len(got) > maxCommandLen+3 || !strings.HasSuffix(got, "ä...") {
		t.Errorf("%d bytes that end in %q", len(got), got[len(got)-9:])
	}
}
