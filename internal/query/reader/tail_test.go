package reader

import (
	"io"
	"os"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/internal/query/follow"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// drain reads all committed records.
func drain(t *testing.T, tail *follow.Tail, committed layout.Cursor) (got []int) {
	t.Helper()
	for {
		text, err := tail.Next(t.Context(), committed)
		if err == io.EOF {
			return got
		}
		testutil.Must(t, err)
		testutil.Must(t, collectNumbers(&got)(Result{Line: text, Match: true}))
	}
}

// A Tail resumes where another one stopped, even in a compressed file, and counts the files that it missed.
func TestTailResumesFromCursor(t *testing.T) {
	const count = 30
	end := func(n int) layout.Cursor { // after record n
		p := layout.Cursor{Generation: uint64(1 + (n-1)/10)}
		for i := n - (n-1)%10; i <= n; i++ {
			level, msg := record.Info, "row loaded"
			if i%10 == 0 {
				level, msg = record.Warn, "row skipped"
			}
			p.Offset += int64(len(line("w1", i, level, msg)))
		}
		return p
	}
	for _, after := range []int{0, 5, 10, 15, 25, 30} {
		var from layout.Cursor
		if after > 0 {
			from = end(after)
		}
		tail := follow.NewTail(writeLog(t), record.Filter{}, from)
		if got := drain(t, tail, end(count)); !slices.Equal(got, upTo(after+1, count)) || tail.MissedFiles != 0 || tail.Cursor != end(count) {
			t.Errorf("behind %d: %v, %d files missed, now at %v", after, got, tail.MissedFiles, tail.Cursor)
		}
		tail.Close()
	}

	path := writeLog(t)
	for _, name := range []string{".000001.gz", ".000002"} {
		testutil.Must(t, os.Remove(path+name))
	}
	tail := follow.NewTail(path, record.Filter{Level: record.Warn}, end(5))
	defer tail.Close()
	if got := drain(t, tail, end(count)); !slices.Equal(got, []int{30}) || tail.MissedFiles != 2 {
		t.Errorf("%v, %d files missed", got, tail.MissedFiles)
	}
}

// Uncommitted data is not read, even if it is later truncated and overwritten. Rotation loses nothing.
func TestTailReadsOnlyCommittedRecords(t *testing.T) {
	path := t.TempDir() + "/app.jsonl"
	text := ""
	write := func(n int) layout.Cursor {
		t.Helper()
		text += line("w1", n, record.Info, "")
		testutil.WriteFile(t, path, text)
		return layout.Cursor{Generation: 1, Offset: int64(len(text))}
	}
	tail := follow.NewTail(path, record.Filter{}, layout.Cursor{})
	defer tail.Close()
	first := write(1)
	before := text
	write(2)
	got := drain(t, tail, first)
	text = before
	got = append(got, drain(t, tail, write(3))...)
	write(4)
	testutil.Must(t, os.Rename(path, path+".000001"))
	text = ""
	second := write(5)
	second.Generation = 2
	got = append(got, drain(t, tail, second)...)
	if want := []int{1, 3, 4, 5}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
