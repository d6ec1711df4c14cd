package reader

import (
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/source/directory"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMarkSelectsAJobWhateverItsTimes(t *testing.T) {
	lineOf := func(job string, n int) string {
		return strings.Replace(line("w1", n, record.Error, "failed"), "RUN0000w1", wire.JobRunID(job, "RUN0000001"), 1)
	}
	earlier := lineOf(jobB, 1) + lineOf("", 2)
	none := func(*liveLog) {}
	rotate := func(l *liveLog) { l.rotate(1) }
	compress := func(l *liveLog) {
		l.rotate(1)
		l.compress(1)
	}
	indexAndCompress := func(l *liveLog) {
		index := timeindex.NewWriter(l.dir(), "app.jsonl")
		index.Observe(layout.Cursor{Generation: 1}, []byte(earlier))
		compress(l)
		index.Observe(layout.Cursor{Generation: 2}, []byte(lineOf(jobA, 3)))
		index.Flush()
	}
	for name, tt := range map[string]struct {
		beforeMark, afterMark func(*liveLog)
		want                  []int // 5 names no job, and counts only if it is known to follow the mark
	}{
		"appended":             {none, none, []int{3, 5}},
		"no log":               {func(l *liveLog) { testutil.Must(l.t, os.Remove(l.path)) }, none, []int{3, 5}},
		"empty active file":    {compress, none, []int{3, 5}},
		"rotated":              {none, rotate, []int{3, 5}},
		"compressed":           {none, indexAndCompress, []int{3, 5}},
		"compressed, no index": {none, compress, []int{3}},
		"rolled back":          {func(l *liveLog) { l.write(9) }, func(l *liveLog) { testutil.WriteFile(l.t, l.path, earlier) }, []int{3}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLog(t)
			testutil.WriteFile(t, l.path, earlier)
			tt.beforeMark(l)
			mark := directory.MarkJob(l.dir())
			mark.Time = noon.AddDate(0, 0, 1)
			tt.afterMark(l)
			testutil.AppendFile(t, l.path, lineOf(jobA, 3)+lineOf(jobB, 4)+lineOf("", 5))
			wantRead(t, open(t, l.dir()), mark.Request(jobA, false), tt.want...)
			wantRead(t, open(t, l.dir()), mark.Request(jobA, true), 3)
		})
	}
}
