package reader

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// export writes numbered lines to the file text, and saves its records as "logs --json" does. It returns the path of the export,
// which has a directory to itself.
func export(t *testing.T, text string, numbers ...int) string {
	testutil.WriteFile(t, text, externalLines(numbers...))
	path := filepath.Join(t.TempDir(), "saved.jsonl")
	testutil.Must(t, open(t, text).Read(t.Context(), Request{}, func(f Result) error {
		testutil.AppendFile(t, path, string(f.Line)+"\n")
		return nil
	}))
	return path
}

func TestExportsOfOnePathKeepTheirRecords(t *testing.T) {
	text := filepath.Join(t.TempDir(), "web.log")
	first := export(t, text, 1, 2, 3)
	grown := export(t, text, 1, 2, 3, 4)
	other := export(t, text, 1, 5, 6) // it has the same banner, and stays in text
	for name, c := range map[string]struct {
		paths []string
		want  []int
	}{
		"different texts":          {[]string{first, other}, []int{1, 2, 3, 5, 6}},
		"in directories":           {[]string{filepath.Dir(first), filepath.Dir(other)}, []int{1, 2, 3, 5, 6}},
		"through a page":           {[]string{servePaths(t, first, other)}, []int{1, 2, 3, 5, 6}},
		"beside a later text":      {[]string{first, text}, []int{1, 2, 3, 5, 6}},
		"one text, exported twice": {[]string{first, grown}, []int{1, 2, 3, 4}},
		"beside its original":      {[]string{other, text}, []int{1, 5, 6}},
	} {
		t.Run(name, func(t *testing.T) {
			log := open(t, c.paths...)
			wantRead(t, log, Request{}, c.want...)
			wantRead(t, log, Request{ReadOptions: ReadOptions{Unordered: true}}, c.want...)
			wantRead(t, log, Request{Selection: Selection{Last: 3}}, c.want[len(c.want)-3:]...)
		})
	}
	t.Run("through a pipe", func(t *testing.T) {
		_, w := openStdin(t)
		testutil.Value(w.WriteString(testutil.ReadFile(t, other)))
		testutil.Must(t, w.Close())
		wantRead(t, testutil.Value(OpenWithPipes(first, Stdin)), Request{}, 1, 2, 3, 5, 6)
	})
	t.Run("followed in one file", func(t *testing.T) {
		withLog(t, func(l *liveLog) {
			testutil.WriteFile(t, l.path, testutil.ReadFile(t, first))
			l.follow(Request{})
			l.want(1, 2, 3)
			testutil.AppendFile(t, l.path, testutil.ReadFile(t, other))
			l.want(5, 6)
		})
	})
}

func TestExportsKeepTheRunOfTheirPath(t *testing.T) {
	text := filepath.Join(t.TempDir(), "web.log")
	log := open(t, export(t, text, 1, 2, 3), export(t, text, 4, 5, 6))
	first, _ := source.ReadFirst(t.Context(), open(t, text).only(), Request{})
	wantRead(t, log, Request{Selection: Selection{Filter: filter.Filter{Run: first.Run}}}, upTo(1, 6)...)

	var around []int
	ref := Ref{Time: first.Time.Add(time.Second), Run: first.Run, Seq: 2}
	testutil.Must(t, log.Around(t.Context(), ref, 1, collectNumbers(&around)))
	if want := []int{-4, 5, -6}; !slices.Equal(around, want) {
		t.Errorf("got %v around a record of the second export, want %v", around, want)
	}
}

// An app may be named like that of another program's file. Its records are still identified by run and seq.
func TestAppNamedFileIsNoExport(t *testing.T) {
	var paths []string
	for _, msg := range []string{"as logged", "as edited"} {
		path := filepath.Join(t.TempDir(), "app.jsonl")
		testutil.WriteFile(t, path, strings.Replace(line("w1", 1, record.Info, msg), `"app":"etl"`, `"app":"file"`, 1))
		paths = append(paths, path)
	}
	wantRead(t, open(t, paths...), Request{}, 1)
}
