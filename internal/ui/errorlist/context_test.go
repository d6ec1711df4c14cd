package errorlist

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestContextAddsRecordsOfOwnProcess(t *testing.T) {
	const (
		failure = `"logger":"job","msg":"trial failed"`
		death   = `"logger":"logbraid","msg":"worker killed","signal":"SIGKILL","dead_run":"R"`
		ofRun   = "43 44 45 46 47 [48] 49 50 51 52 53 "
		ofPID   = "\nthe last records of pid %s in this run, up to that record:\n8 12 16 20 24 28 32 36 40 44 [48] "
		line    = `{"time":"2026-03-10T10:00:00.000000000Z","level":"error",%s,%s,"app":"a","worker":"w1","run":%q,"seq":%d}` + "\n"
	)
	for _, c := range []struct {
		name, target, own, other string
		json                     bool
		want                     string
	}{
		{"pool", failure, `"pid":30`, `"pid":300`, false, ofRun + fmt.Sprintf(ofPID, "30")},
		{"nested pid", failure, `"pid":30`, `"of":{"a":1,"pid":30,"b":1},"pid":3`, false, ofRun + fmt.Sprintf(ofPID, "30")},
		{"text as pid", failure, `"pid":"p, *"`, `"pid":"p, 2"`, false, ofRun + fmt.Sprintf(ofPID, "p, *")},
		{"JSON", failure, `"pid":30`, `"pid":300`, true, ofRun},
		{"one process", failure, `"pid":30`, `"pid":30`, false, ofRun},
		{"others have no pid", failure, `"pid":30`, `"n":1`, false, ofRun},
		{"error has no pid", failure, `"n":1`, `"pid":300`, false, ofRun},
		{"null as pid", failure, `"pid":null`, `"pid":300`, false, ofRun},
		{"death", death, `"pid":30`, `"pid":300`, false, ofRun},
	} {
		t.Run(c.name, func(t *testing.T) {
			var file, got strings.Builder
			for seq := 1; seq <= 60; seq++ {
				what, pid := `"logger":"job","msg":"step"`, c.other
				if seq%4 == 0 {
					pid = c.own
				}
				if seq == 48 {
					what = c.target
				}
				fmt.Fprintf(&file, line, what, pid, "R", seq)
				fmt.Fprintf(&file, line, failure, c.own, "OTHER", seq)
			}
			log, err := reader.Open(testutil.WriteFile(t, filepath.Join(t.TempDir(), "app.jsonl"), file.String()))
			testutil.Must(t, err)
			l := lister{log: log, Options: Options{JSON: c.json, Out: &got, Show: func(f reader.Result) error {
				r, err := record.Parse(f.Line)
				if f.Match {
					fmt.Fprintf(&got, "[%d] ", r.Seq)
				} else {
					fmt.Fprintf(&got, "%d ", r.Seq)
				}
				return err
			}}}
			testutil.Must(t, l.showContext(t.Context(), &groups.Group{Run: "R", Seq: 48}))
			if got.String() != c.want {
				t.Errorf("got\n%s\nwant\n%s", &got, c.want)
			}
		})
	}
}

// Another program's records get no seq if they have a field such as "app".
func TestContextWithoutSeqHasNoProcessList(t *testing.T) {
	const file = `{"time":"2026-03-10T10:00:00Z","level":"info","msg":"step","app":"shop","pid":2}
{"time":"2026-03-10T10:00:01Z","level":"error","msg":"failed","app":"shop","pid":1}
{"time":"2026-03-10T10:00:02Z","level":"info","msg":"step","app":"shop","pid":1}
`
	log, err := reader.Open(testutil.WriteFile(t, filepath.Join(t.TempDir(), "shop.log"), file))
	testutil.Must(t, err)
	var got strings.Builder
	l := lister{log: log, Options: Options{Out: &got, Show: func(f reader.Result) error {
		r, _ := record.Parse(f.Line)
		fmt.Fprintln(&got, r.Msg+f.Notice)
		return nil
	}}}
	set := groups.NewSet(record.Warn)
	testutil.Must(t, log.Read(t.Context(), reader.Request{}, func(f reader.Result) error {
		set.Add(f.Line)
		return nil
	}))
	testutil.Must(t, l.showContext(t.Context(), set.All()[0]))
	if want := "step\nfailed\nstep\n"; got.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &got, want)
	}
}
