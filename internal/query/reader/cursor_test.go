package reader

import (
	"bytes"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A consumer gets every record with its cursor, and loses no match by skipping those that are ruled out.
func TestPrefilterKeepsEveryMatch(t *testing.T) {
	text, l := randomLog(rand.New(rand.NewPCG(1, 44)), taskSize/2, 3), newLog(t)
	testutil.AppendFile(l.t, l.path, string(text))
	var want []Cursor
	head, offset := logfile.File{File: layout.File{Path: l.path}}.Head(), int64(0)
	for raw := range bytes.Lines(text) {
		offset += int64(len(raw))
		if line, _ := readLineByLine(raw, Request{}); line != nil {
			want = append(want, Cursor{HeadHash: head, Offset: offset, EndChecksum: crc32.ChecksumIEEE(raw[max(0, len(raw)-64):])})
		}
	}
	var filters []filter.Filter
	for _, spec := range searches {
		f, err := spec.Parse(noon)
		testutil.Must(l.t, err)
		filters = append(filters, f)
	}
	for _, value := range []string{"1717", "0.25", "true", "a/b", ""} {
		filters = append(filters, filter.Filter{Expr: filter.Equal("x", value)})
	}
	ruledOut := 0
	for _, sift := range filters {
		var got []Cursor
		matcher := filter.NewMatcher(sift)
		req := Request{ReadOptions: ReadOptions{Committed: true, Prefilter: sift}}
		testutil.Must(l.t, open(t, l.path).Read(t.Context(), req, func(f Result) error {
			if f.Notice == "" {
				got = append(got, f.Cursor)
			}
			if f.FailsPrefilter {
				ruledOut++
			}
			if f.FailsPrefilter && matcher.Match(f.Line) {
				t.Errorf("%+v: ruled out %.300s", sift, f.Line)
			}
			return nil
		}))
		if !slices.Equal(got, want) {
			t.Fatalf("%+v: %d cursors differ from the %d of the lines", sift, len(got), len(want))
		}
	}
	if ruledOut < len(filters)*len(want)/3 {
		t.Errorf("%d filters ruled out only %d of %d records each", len(filters), ruledOut/len(filters), len(want))
	}
}
