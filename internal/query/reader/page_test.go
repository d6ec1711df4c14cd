package reader

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// samePagedAndRead pages through a log in both directions, and compares that with Read.
func samePagedAndRead(t *testing.T, log *Log, req Request, limit int) {
	t.Helper()
	var want []string
	err := log.Read(t.Context(), req, func(f Result) error {
		if f.Notice == "" {
			want = append(want, string(f.Line))
		}
		return nil
	})
	testutil.Must(t, err)
	for _, forward := range []bool{false, true} {
		var got []string
		for at, more := (PageRequest{Forward: forward, Limit: limit, Cache: new(PagingCache)}), true; more; {
			page, err := log.Page(t.Context(), req, at)
			if n := len(page.Records); err != nil || n > limit || page.More && n < limit || len(got) > len(want) {
				t.Fatalf("%+v: %d records, more: %t, %v", at, n, page.More, err)
			}
			if !forward {
				slices.Reverse(page.Records)
			}
			for _, r := range page.Records {
				got, at.From = append(got, string(r.Line)), r.Bookmark
			}
			more = page.More
		}
		if !forward {
			slices.Reverse(got)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%+v, forward: %t: the pages have %d records, Read has %d", req, forward, len(got), len(want))
		}
	}
}

func TestPagedResultsEqualFullRead(t *testing.T) {
	long.Costly(t)
	r, l := rand.New(rand.NewPCG(5, 7)), newLog(t)
	for generation := range 3 {
		testutil.AppendFile(l.t, l.path, string(randomLog(r, 150_000, 4)))
		l.rotate(generation + 1)
	}
	l.compress(2)
	testutil.AppendFile(l.t, l.path, string(bytes.TrimSpace(randomLog(r, 20_000, 4))))
	for _, spec := range slices.Concat(searches, []filter.Spec{{Level: "fatal", Related: []string{"worker"}}}) {
		f, err := spec.Parse(noon)
		testutil.Must(t, err)
		samePagedAndRead(t, open(t, l.path), Request{Selection: Selection{Filter: f}}, 40+r.IntN(400))
	}
}

func TestPaginationByJobAndAcrossSources(t *testing.T) {
	l, other := newLog(t), newLog(t)
	for i, job := range []string{"AAA", "BBB", "CCC"} {
		l.startJob(job, 10*i+1)
		l.write(upTo(10*i+2, 10*i+7)...)
		other.write(10*i+8, 10*i+9)
	}
	external := filepath.Join(t.TempDir(), "other.log")
	testutil.AppendFile(l.t, external, externalLines(upTo(1, 7)...))
	for _, limit := range []int{1, 3, 7, 100} {
		for _, req := range []Request{
			{},
			{Selection: Selection{Job: "previous"}},
			{Selection: Selection{Job: "last"}},
			{Selection: Selection{Filter: filter.Filter{Since: noon.Add(15 * time.Second)}}},
		} {
			samePagedAndRead(t, open(t, l.dir()), req, limit)
		}
		samePagedAndRead(t, open(t, l.dir(), other.dir()), Request{}, limit)
		samePagedAndRead(t, open(t, external), Request{}, limit)
	}
}

func pageOf(t *testing.T, log *Log, req Request, at PageRequest) (numbers []int, page Page) {
	t.Helper()
	page, err := log.Page(t.Context(), req, at)
	for _, r := range page.Records {
		err = errors.Join(err, collectNumbers(&numbers)(Result{Line: r.Line, Match: true}))
	}
	testutil.Must(t, err)
	return numbers, page
}

func TestBookmarkSurvivesRotation(t *testing.T) {
	l := newLog(t)
	l.write(1, 2)
	l.rotate(1)
	l.write(3, 4, 5)
	log := open(t, l.path)
	_, page := pageOf(t, log, Request{}, PageRequest{Limit: 2})
	four := page.Records[0].Bookmark
	l.rotate(2)
	l.compress(2)
	l.write(6)
	testutil.Must(l.t, os.Remove(l.name(1)))
	before, _ := pageOf(t, log, Request{}, PageRequest{From: four, Limit: 9})
	after, _ := pageOf(t, log, Request{}, PageRequest{From: four, Limit: 9, Forward: true})
	if !slices.Equal(before, []int{3}) || !slices.Equal(after, []int{5, 6}) {
		t.Errorf("before: %v, after: %v", before, after)
	}
	testutil.Must(l.t, os.Remove(l.name(2)+".gz"))
	for from, want := range map[string]error{four: source.ErrBookmarkGone, "17": source.ErrBadBookmark, "0-0--1": source.ErrBadBookmark} {
		if _, err := log.Page(t.Context(), Request{}, PageRequest{From: from}); err != want {
			t.Errorf("%s: %v", from, err)
		}
	}
}

// Later pages stay with their job, even if it is no longer the last. After a rotation the job is looked up again.
func TestPaginationStaysWithItsJob(t *testing.T) {
	l := newLog(t)
	l.startJob("AAA", 1)
	l.write(2, 3)
	log, at := open(t, l.dir()), PageRequest{Forward: true, Limit: 1, Cache: new(PagingCache)}
	_, page := pageOf(t, log, Request{Selection: Selection{Job: "last"}}, at)
	at.From, at.Limit = page.Records[0].Bookmark, 9
	l.startJob("BBB", 4)
	if got, _ := pageOf(t, log, Request{Selection: Selection{Job: "last"}}, at); !slices.Equal(got, []int{2, 3}) {
		t.Errorf("the rest of the job: %v", got)
	}
	l.rotate(1)
	l.write(5)
	if got, _ := pageOf(t, log, Request{Selection: Selection{Job: "last"}}, at); !slices.Equal(got, []int{4, 5}) {
		t.Errorf("after a rotation: %v", got)
	}
}

// A page reads little of a large log, and rare matches do not wait for the search to end.
func TestPaginationAvoidsFullScan(t *testing.T) {
	l := newLog(t)
	warning := func(n int) string { return line("w1", n, record.Warn, "rare") }
	testutil.AppendFile(l.t, l.path, warning(1))
	for filler, size := numberedLines(1000, upTo(10, 1009)...), 0; size < pageScanLimit*3/2; size += len(filler) {
		testutil.AppendFile(l.t, l.path, filler)
	}
	testutil.AppendFile(l.t, l.path, warning(2))
	log := open(t, l.path)
	for _, forward := range []bool{false, true} {
		var read int64
		req, at := Request{ReadOptions: ReadOptions{Progress: func(done, _ int64) { read = done }}}, PageRequest{Forward: forward, Limit: 100}
		for range 3 {
			_, page := pageOf(t, log, req, at)
			if len(page.Records) != 100 || read < 100_000 || read > 1<<20 {
				t.Fatalf("%+v: %d records from %d bytes", at, len(page.Records), read)
			}
			at.From = page.Records[50].Bookmark
		}
		req.Filter.Level, at.From = record.Warn, ""
		one, page := pageOf(t, log, req, at)
		at.From = page.Records[0].Bookmark
		other, _ := pageOf(t, log, req, at)
		if len(one) != 1 || !page.More || len(other) != 1 || one[0]+other[0] != 3 {
			t.Errorf("forward: %t: %v, then %v", forward, one, other)
		}
	}
}
