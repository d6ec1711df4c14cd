package parse

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestPasswordsAreHiddenInTracesOnly(t *testing.T) {
	const (
		dsn    = "pg://app:s3c/ret@db"
		python = "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\n    open('" + dsn + "')\nOSError: " + dsn
	)
	check := func(text, got string, hidden bool) {
		t.Helper()
		if strings.Contains(got, "s3c") == hidden || strings.Contains(got, "pg://app:xxxxx@db") != hidden {
			t.Errorf("%s\nbecomes %s\nwant the password hidden: %v", text, got, hidden)
		}
	}
	for _, tt := range []struct {
		text   string
		hidden bool
	}{
		{"panic: " + dsn + "\n\ngoroutine 1 [running]:\nmain.main()\n\t/a/main.go:7 +0x1d", true},
		{"panic: " + dsn, true}, // GOTRACEBACK=none
		{python, true},
		{`level=error msg="open ` + dsn + `" db=` + dsn + "\n" + python, true},
		{"java.io.IOException: " + dsn + "\n\tat A.main(A.java:3)", true},
		{"Error: " + dsn + "\n    at main (/a/main.js:3:9)", true},
		{"shards:\n  0: " + dsn + "\n  1: " + dsn, true}, // data that could be frames
		{"db:\n  url: " + dsn + "\n  retries:\n    1: 5", true},
		{"  0: " + dsn + "\n  1: " + dsn, true},
		{"Job(\n  Engine(" + dsn + ")\n)", true},
		{"  0: a\n  1: b\n  url: " + dsn, true}, // such data becomes several records
		{"  url: " + dsn + "\n  1: b", true},
		{dsn + " has:\nshards:\n  0: a", true},
		{"shards:\n  0: a\n\n  url: " + dsn + "\n# " + dsn, true},
		{"shards:\n  0: a\n" + dsn + ":\nreplicas:\n  0: b", true},
		{"x\n 0: INFO up\n 1: INFO " + dsn, true}, // srun's padded labels
		{"opening " + dsn + "\n 0: INFO up", true},
		{" 0: INFO up\n 1: " + `{"level":"info","msg":"up","db":"` + dsn + `"}`, true},
		{" INFO up\nERROR failed\n\tat A.main(A.java:3)\n INFO " + dsn + "\n WARN " + dsn, true}, // padded levels
		{" INFO " + dsn + "\n INFO main.go:7 up\n INFO " + dsn, true},
		{" INFO up\nERROR " + dsn + "\n WARN retrying\n\tat A.main(A.java:3)", true},
		{" INFO up\nERROR failed\n INFO " + dsn + "\n WARN retrying\n\tat A.main(A.java:3)", true},
		{"0: INFO up\n1: INFO " + dsn, false},
		{"INFO up\nWARN " + dsn, false},
		{"shards:\n  0: a\nopening " + dsn, false},
		{"shards:\n  0: a\ndone\nsettings:\n  db: " + dsn, false},
		{"opening " + dsn + "\nshards:\n  0: a", false},
		{"opening " + dsn, false},
		{"settings:\n  db: " + dsn, false},
	} {
		var got []byte
		o := Options{MaxRecord: 1 << 20, TraceWait: time.Hour, Now: func() time.Time { return noon }}
		testutil.Must(t, Read(t.Context(), strings.NewReader(tt.text+"\n"), o, func(l *encode.Line) {
			got = append(got, l.Finish(1<<20)...)
		}))
		check(tt.text, string(got), tt.hidden)
	}

	l := encode.GetLine()
	defer l.Free()
	raw := `{"msg":"` + dsn + `","error":"` + dsn + `","error_type":"OSError","stack":` + strconv.Quote(python) + "}"
	parsePythonRecord(l, []byte(raw))
	check(raw, string(l.Finish(1<<20)), true)
}
