package reader

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var noon = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

// line returns record n of a run. Its time is n seconds past noon.
func line(worker string, n int, level record.Level, msg string) string {
	l := encode.GetLine()
	defer l.Free()
	l.Start(noon.Add(time.Duration(n)*time.Second), level, "etl.load", msg)
	l.Int("n", int64(n))
	id := record.Identity{App: "etl", Worker: worker, Run: "RUN0000" + worker}
	return string(wire.AppendSeqEnd(wire.AppendTrailer(bytes.Clone(l.Finish(1<<16)), id), uint64(n)))
}

// writeLog makes a log of three files, the oldest compressed, with records 1 to 30 of w1 and a warning at each tenth.
func writeLog(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "app.jsonl")
	for i, name := range []string{".000001.gz", ".000002", ""} {
		var text bytes.Buffer
		for n := i*10 + 1; n <= i*10+10; n++ {
			level, msg := record.Info, "row loaded"
			if n%10 == 0 {
				level, msg = record.Warn, "row skipped"
			}
			text.WriteString(line("w1", n, level, msg))
		}
		if strings.HasSuffix(name, ".gz") {
			text = *bytes.NewBuffer(testutil.Gzip(text.Bytes()))
		}
		testutil.Must(t, os.WriteFile(path+name, text.Bytes(), 0o600))
	}
	return path
}

// collectNumbers returns a show function that collects record numbers: 7 for a match, -7 for context.
func collectNumbers(list *[]int) func(Result) error {
	return func(f Result) error {
		if f.Line == nil {
			*list = append(*list, notice)
			return nil
		}
		r, err := record.Parse(f.Line)
		n, _ := r.Int("n")
		if !f.Match {
			n = -n
		}
		*list = append(*list, int(n))
		return err
	}
}

func upTo(first, last int) (all []int) {
	for n := first; n <= last; n++ {
		all = append(all, n)
	}
	return all
}

func TestRead(t *testing.T) {
	path := writeLog(t)
	for name, tt := range map[string]struct {
		q    Selection
		want []int
	}{
		"all":               {Selection{}, upTo(1, 30)},
		"newest":            {Selection{Last: 3}, upTo(28, 30)},
		"newest of two":     {Selection{Last: 15}, upTo(16, 30)},
		"none":              {Selection{Last: -1}, nil},
		"around the newest": {Selection{Last: 1, ContextRecords: 1, Filter: filter.Filter{Expr: filter.Equal("n", "21")}}, []int{-20, 21, -22}},
		"more than all":     {Selection{Last: 100}, upTo(1, 30)},
		"newest warnings":   {Selection{Last: 2, Filter: filter.Filter{Filter: record.Filter{Level: record.Warn}}}, []int{20, 30}},
		"since":             {Selection{Filter: filter.Filter{Since: noon.Add(19 * time.Second)}}, upTo(19, 30)},
		"between":           {Selection{Filter: filter.Filter{Since: noon.Add(5 * time.Second), Until: noon.Add(12 * time.Second)}}, upTo(5, 11)},
		"newest until":      {Selection{Last: 2, Filter: filter.Filter{Until: noon.Add(12 * time.Second)}}, upTo(10, 11)},
		"grep":              {Selection{Filter: filter.Filter{Grep: regexp.MustCompile(`skipped n=[12]0$`)}}, []int{10, 20}},
		"grep in any case":  {Selection{Filter: filter.Filter{Grep: regexp.MustCompile(`(?i)SKIPPED`)}}, []int{10, 20, 30}},
		"around":            {Selection{ContextRecords: 2, Filter: filter.Filter{Grep: regexp.MustCompile(`n=(10|12)$`)}}, []int{-8, -9, 10, -11, 12, -13, -14}},
		"field":             {Selection{Filter: filter.Filter{Expr: filter.Equal("n", "7")}}, []int{7}},
		"another logger":    {Selection{Filter: filter.Filter{Filter: record.Filter{Loggers: []string{"web"}}}}, []int{0}}, // only the hint
		"another worker":    {Selection{Filter: filter.Filter{Filter: record.Filter{Workers: []string{"w2"}}}}, []int{0}},  // only the hint
		"run":               {Selection{Last: 1, Filter: filter.Filter{Run: "RUN0000w1"}}, []int{30}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []int
			err := open(t, path).Read(t.Context(), Request{Selection: tt.q}, collectNumbers(&got))
			if err != nil || !slices.Equal(got, tt.want) {
				t.Errorf("%v, %v; want %v", got, err, tt.want)
			}
		})
	}
}

// Last and Since find the right start in a large file with lines of very different lengths.
func TestLastAndSinceSeekInLargeLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "app.jsonl")
	var text strings.Builder
	random := rand.New(rand.NewPCG(1, 2))
	const count = 20_000
	for n := 1; n <= count; n++ {
		level, msg := record.Info, strings.Repeat("x", random.IntN(300))
		if random.IntN(3000) == 0 {
			level, msg = record.Error, strings.Repeat("long ", 30_000)
		}
		text.WriteString(line("w1", n, level, msg))
	}
	testutil.WriteFile(t, path, text.String())
	for range 8 {
		n := 1 + random.IntN(count)
		recent := filter.Filter{Since: noon.Add(time.Duration(n) * time.Second)}
		var newest, since []int
		if err := errors.Join(open(t, path).Read(t.Context(), Request{Selection: Selection{Last: n}}, collectNumbers(&newest)),
			open(t, path).Read(t.Context(), Request{Selection: Selection{Filter: recent}}, collectNumbers(&since))); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(newest, upTo(count-n+1, count)) || !slices.Equal(since, upTo(n, count)) {
			t.Fatalf("%d: %d newest, %d since", n, len(newest), len(since))
		}
	}
}

// A follower sees each record once, whether the files are rotated, rotated twice between polls, deleted, or truncated by
// crash recovery.
func TestFollow(t *testing.T) {
	path := filepath.Join(t.TempDir(), "app.jsonl")
	rotate := func(generation int) {
		t.Helper()
		testutil.Must(t, os.Rename(path, fmt.Sprintf("%s.%06d", path, generation)))
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var got []int
		testutil.AppendFile(t, path, line("w1", 1, record.Info, "")+line("w1", 2, record.Info, ""))
		ended := make(chan error)
		go func() {
			ended <- open(t, path).Follow(ctx, Request{Selection: Selection{Last: 1}}, collectNumbers(&got), func() error { return nil })
		}()
		poll := func(times time.Duration) {
			time.Sleep(times * source.PollEvery)
			synctest.Wait() // the follower wakes at the same instant
		}
		next := 3
		for _, step := range []func(n int){
			func(int) {},
			func(n int) { testutil.AppendFile(t, path, line("w1", n, record.Info, "")) },
			func(n int) { // half a line, then the rest
				text := line("w1", n, record.Info, "")
				testutil.AppendFile(t, path, text[:50])
				poll(2)
				testutil.AppendFile(t, path, text[50:])
			},
			func(n int) { testutil.AppendFile(t, path, line("w1", n, record.Info, "")); rotate(1) },
			func(n int) { testutil.AppendFile(t, path, line("w1", n, record.Info, "")) },
			func(n int) {
				rotate(2)
				testutil.AppendFile(t, path, line("w1", n, record.Info, ""))
				rotate(3)
			},
			func(n int) { testutil.AppendFile(t, path, line("w1", n, record.Info, "")) },
			func(n int) { // an uncommitted record is truncated, and written again after another worker's record
				cut := line("w1", n, record.Info, "")
				testutil.AppendFile(t, path, cut)
				poll(2)
				text, _ := os.ReadFile(path)
				if err := os.Truncate(path, int64(len(text)-len(cut))); err != nil {
					t.Error(err)
				}
				testutil.AppendFile(t, path, line("w2", n, record.Info, strings.Repeat("long ", 100))+cut)
			},
			func(n int) {
				if err := os.Remove(path); err != nil {
					t.Error(err)
				}
				poll(2)
				testutil.AppendFile(t, path, line("w1", n, record.Info, ""))
			},
		} {
			step(next)
			next++
			poll(3)
		}
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		if want := []int{2, 4, 5, 6, 7, 8, 9, 10, 10, 11}; !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	})
}

func TestLocateChoosesJSONLog(t *testing.T) {
	for _, tt := range []struct {
		files []string
		want  string
	}{
		{[]string{"app.log", "app.jsonl", "orders.jsonl"}, "app.jsonl"},
		{[]string{"app.log", "all.jsonl.000003.gz", "rejected.jsonl"}, "all.jsonl"},
		{[]string{"a.jsonl", "b.jsonl"}, ""},
		{[]string{"app.log"}, ""},
	} {
		dir := t.TempDir()
		for _, name := range tt.files {
			testutil.Must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		}
		found, err := Locate(dir)
		path := found.Path
		if (err == nil) != (tt.want != "") || tt.want != "" && filepath.Base(path) != tt.want {
			t.Errorf("%v: %s, %v", tt.files, path, err)
		}
	}
}

func TestFollowReportsTypeMismatches(t *testing.T) {
	log := open(t, writeLog(t))
	f, err := filter.Spec{Where: []string{"msg>5"}}.Parse(noon)
	testutil.Must(t, err)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var notes []string
		req := Request{Selection: Selection{Filter: f}}
		_ = log.Follow(ctx, req, func(f Result) error { notes = append(notes, f.Notice); return nil }, func() error { return nil })
		if want := `records left out because "msg" is not a number: 30; number(msg) in --filter reads durations such as 1.5s`; !slices.Equal(notes, []string{want}) {
			t.Errorf("%q, want %s", notes, want)
		}
	})
}

func TestLastIgnoresRecordsAppendedDuringRead(t *testing.T) {
	for _, around := range []int{0, 1} {
		l := newJobLog(t)
		for _, msg := range []string{"a", "b", "c"} {
			l.log(jobA, "w1", msg, "")
		}
		var got []string
		err := open(t, l.dir()).Read(t.Context(), Request{Selection: Selection{Last: 2, ContextRecords: around}}, func(f Result) error {
			if !f.Match {
				return nil
			}
			if got == nil {
				l.log(jobA, "w1", "later", "")
			}
			r, err := record.Parse(f.Line)
			got = append(got, r.Msg)
			return err
		})
		if err != nil || !slices.Equal(got, []string{"b", "c"}) {
			t.Errorf("with %d records of context: %q, %v", around, got, err)
		}
	}
}
