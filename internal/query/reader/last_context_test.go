package reader

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A numberedLog is the model of a log. Records are numbered in the order of their times.
type numberedLog struct {
	sources [][]int
	errors  []int // ascending
}

// lastErrors is the model of Last with ContextRecords, in the notation of collectNumbers.
func (m numberedLog) lastErrors(last, around int) (want []int) {
	matches := m.errors[max(0, len(m.errors)-last):]
	shown := map[int]bool{}
	for _, numbers := range m.sources {
		for i, n := range numbers {
			if !slices.Contains(matches, n) {
				continue
			}
			for _, neighbour := range numbers[max(0, i-around):min(len(numbers), i+around+1)] {
				shown[neighbour] = true
			}
		}
	}
	for _, n := range slices.Sorted(maps.Keys(shown)) {
		if !slices.Contains(matches, n) {
			n = -n
		}
		want = append(want, n)
	}
	return want
}

func isExternalKind(kind string) bool { return strings.HasSuffix(kind, "file") || kind == "pipe" }

// text returns records as a kind of source holds them.
func (m numberedLog) text(kind string, numbers ...int) string {
	var text strings.Builder
	for _, n := range numbers {
		level := record.Info
		if slices.Contains(m.errors, n) {
			level = record.Error
		}
		if isExternalKind(kind) {
			fmt.Fprintf(&text, "time=%s level=%s msg=step n=%d\n", noon.Add(time.Duration(n)*time.Second).Format(time.RFC3339), level, n)
		} else {
			text.WriteString(line("w1", n, level, "step"))
		}
	}
	return text.String()
}

// servePaths returns the URL of a page that serves a log.
func servePaths(t *testing.T, paths ...string) string {
	mux := http.NewServeMux()
	noPacer := func(context.Context, *remote.Writer) func() { return func() {} }
	for name, handler := range Handlers(paths, noPacer) {
		mux.Handle(remote.Route+name, handler)
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

// write makes a source, and returns its path or URL.
func (m numberedLog) write(t *testing.T, kind string, numbers []int) string {
	if served, ok := strings.CutPrefix(kind, "served-"); ok {
		return servePaths(t, m.write(t, served, numbers))
	}
	switch kind {
	case "pipe":
		_, w := openStdin(t)
		go func() {
			defer w.Close()
			fmt.Fprint(w, m.text(kind, numbers...))
		}()
		return Stdin
	case "file":
		path := filepath.Join(t.TempDir(), "other.log")
		testutil.WriteFile(t, path, m.text(kind, numbers...))
		return path
	}
	path := filepath.Join(t.TempDir(), "app.jsonl")
	rotated := len(numbers) * 4 / 5
	testutil.WriteFile(t, path+".000001", m.text(kind, numbers[:rotated]...))
	testutil.WriteFile(t, path, m.text(kind, numbers[rotated:]...))
	return path
}

// randomNumberedLog spreads records over sources. Some are in several collectors' logs.
func randomNumberedLog(random *rand.Rand, kinds []string) numberedLog {
	m := numberedLog{sources: make([][]int, len(kinds))}
	errorEvery := testutil.OneOf(random, 2, 5, 20)
	for _, n := range upTo(1, testutil.OneOf(random, 30, 300)) {
		if n == 1 || random.IntN(errorEvery) == 0 {
			m.errors = append(m.errors, n)
		}
		home := random.IntN(len(kinds))
		for i, kind := range kinds {
			copied := !isExternalKind(kind) && !isExternalKind(kinds[home]) && random.IntN(5) == 0
			if i == home || copied {
				m.sources[i] = append(m.sources[i], n)
			}
		}
	}
	return m
}

func lastErrorsRequest(last, around int) Request {
	return Request{Selection: Selection{Last: last, ContextRecords: around, Filter: filter.Filter{Filter: record.Filter{Level: record.Error}}}}
}

func TestLastWithContextEqualsModel(t *testing.T) {
	for _, sources := range []string{
		"dir", "file", "pipe", "served-dir", "served-file",
		"dir dir dir", "file file", "served-dir served-dir", "dir file pipe served-dir",
	} {
		for seed := range long.Sample[uint64](2, 6) {
			t.Run(fmt.Sprint(sources, "/", seed), func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed, 3))
				kinds := strings.Fields(sources)
				m := randomNumberedLog(random, kinds)
				var paths []string
				for i, kind := range kinds {
					paths = append(paths, m.write(t, kind, m.sources[i]))
				}
				log, err := OpenWithPipes(paths...)
				testutil.Must(t, err)
				for range 10 {
					req := lastErrorsRequest(testutil.OneOf(random, 1, 2, 3, 7, 40), random.IntN(6))
					if random.IntN(2) == 0 { // a page cannot apply a function, so its reader has to find the last matches
						req.Filter = filter.Filter{CustomMatch: func(line []byte) bool { return strings.Contains(string(line), `"error"`) }}
					}
					m.check(t, log, req)
				}
			})
		}
	}
}

// check compares an answer with the model. For a single source it also checks the marks of gaps.
func (m numberedLog) check(t *testing.T, log *Log, req Request) {
	t.Helper()
	var got []int
	previous := 0
	testutil.Must(t, log.Read(t.Context(), req, func(f Result) error {
		err := collectNumbers(&got)(f)
		n := max(got[len(got)-1], -got[len(got)-1])
		wantGap := req.ContextRecords > 0 && previous > 0 && n > previous+1
		if len(m.sources) == 1 && f.AfterGap != wantGap {
			t.Errorf("record %d after %d: AfterGap is %v", n, previous, f.AfterGap)
		}
		previous = n
		return err
	}))
	if want := m.lastErrors(req.Last, req.ContextRecords); !slices.Equal(got, want) {
		t.Fatalf("--tail %d -C %d:\n got %v\nwant %v", req.Last, req.ContextRecords, got, want)
	}
}

// A match that the tail has left out gets no context later, but is itself context for the next one.
func TestFollowAfterLastKeepsContextBySource(t *testing.T) {
	m := numberedLog{errors: []int{2, 4, 7}}
	for _, kind := range []string{"dir", "file"} {
		for last, first := range map[int][]int{-1: nil, 1: {-3, 4}} {
			synctest.Test(t, func(t *testing.T) {
				other := m.write(t, kind, []int{1, 2})
				l := newLog(t)
				testutil.AppendFile(t, l.path, m.text("dir", 3, 4))
				l.follow(lastErrorsRequest(last, 2), other)
				l.want(first...)
				testutil.AppendFile(t, other, m.text(kind, 6))
				l.want()
				testutil.AppendFile(t, other, m.text(kind, 7, 8, 9, 10))
				l.want(-2, -6, 7, -8, -9)
			})
		}
	}
}

// The match begins its file, and is further from the end than the search for context reaches.
func TestLastFindsContextOfDistantMatch(t *testing.T) {
	long.Costly(t)
	m := numberedLog{errors: []int{3}}
	path := filepath.Join(t.TempDir(), "app.jsonl")
	testutil.WriteFile(t, path+".000001", m.text("dir", 1, 2))
	filler := line("w1", 5, record.Info, strings.Repeat("x", 60_000))
	testutil.WriteFile(t, path, m.text("dir", 3, 4)+strings.Repeat(filler, 65<<20/len(filler)))
	wantRead(t, open(t, path), lastErrorsRequest(1, 1), -2, 3, -4)
}
