package errorlist

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A retryLog is a log whose warnings and errors all have the same message and stack.
type retryLog struct {
	t    *testing.T
	dir  string
	jobs int
}

// addJob appends a job that logs a record at each of the levels, which are separated by spaces.
func (l *retryLog) addJob(levels string) {
	const (
		line    = `{"time":"2020-03-10T03:0%d:00.000000000Z","level":%q,%s,"app":%q,"worker":%q,"run":%q,"seq":%d}` + "\n"
		start   = `"logger":"logbraid","msg":"` + wire.MsgCollectorStarted + `"`
		failure = `"logger":"shop","msg":"upload failed",` +
			`"stack":"Traceback (most recent call last):\n  File \"a.py\", line 5, in send\n    post()\nOSError: reset"`
	)
	id := strings.Repeat(string(rune('A'+l.jobs)), wire.RunIDLen)
	l.jobs++
	text := fmt.Sprintf(line, l.jobs, "info", start, "logbraid", "collector", id, 1)
	for i, level := range strings.Fields(levels) {
		text += fmt.Sprintf(line, l.jobs, level, failure, "shop", "w1", wire.JobRunID(id, id), i+1)
	}
	testutil.AppendFile(l.t, filepath.Join(l.dir, "app.jsonl"), text)
}

func (l *retryLog) options(out *strings.Builder) Options {
	return Options{Dirs: []string{l.dir}, Out: out, Show: func(reader.Result) error { return nil }}
}

func TestFollowerReportsAnErrorAfterWarningsOfItsStack(t *testing.T) {
	for _, c := range []struct {
		onlyNew                bool
		previous, last, future string
		want                   string // the levels of the lines after the list
	}{
		{false, "", "warn", "warn error error fatal", "ERROR"},
		{false, "", "", "warn warn error", "WARN ERROR"},
		{false, "", "warn error", "warn error", ""},
		{true, "warn", "warn", "warn error error", "ERROR"},
		{true, "warn error", "", "warn error", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := &retryLog{t: t, dir: t.TempDir()}
			l.addJob(c.previous)
			l.addJob(c.last)
			var out strings.Builder
			o := l.options(&out)
			o.Follow = true
			o.OnlyNew = c.onlyNew
			done := errors.New("done")
			o.Flush = func() error {
				if l.jobs > 2 {
					return done
				}
				if strings.Count(out.String(), "upload failed") > 1 {
					t.Errorf("%+v: the list has the group twice:\n%s", c, &out)
				}
				out.Reset()
				l.addJob(c.future)
				return nil
			}
			if err := Run(t.Context(), o); !errors.Is(err, done) {
				t.Fatal(err)
			}
			var levels []string
			for line := range strings.Lines(out.String()) {
				before, _, _ := strings.Cut(line, " shop ")
				levels = append(levels, before[strings.LastIndex(before, " ")+1:])
			}
			if got := strings.Join(levels, " "); got != c.want {
				t.Errorf("%+v: got\n%s", c, &out)
			}
		})
	}
}

func TestErrorIsNewAfterAJobWithWarningsOfItsStack(t *testing.T) {
	for _, c := range []struct {
		previous, last string
		isNew          bool
	}{
		{"warn", "warn error", true},
		{"warn", "warn", false},
		{"warn error", "error", false},
		{"error", "warn", false},
	} {
		l := &retryLog{t: t, dir: t.TempDir()}
		l.addJob(c.previous)
		l.addJob(c.last)
		var out strings.Builder
		o := l.options(&out)
		o.OnlyNew = true
		testutil.Must(t, Run(t.Context(), o))
		if strings.Contains(out.String(), "upload failed") != c.isNew {
			t.Errorf("%+v: got\n%s", c, &out)
		}
	}
}
