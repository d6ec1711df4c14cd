package reader

import (
	"archive/tar"
	"archive/zip"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// externalLines returns logfmt lines. Each line's number is also the second of its time.
func externalLines(numbers ...int) (text string) {
	for _, n := range numbers {
		text += fmt.Sprintf("time=2026-12-22T22:00:%02dZ level=info n=%[1]d\n", n)
	}
	return text
}

// numbersInto returns a show function that collects the field n of each record, and each note.
func numbersInto(got *[]string) func(Result) error {
	return func(f Result) error {
		*got = append(*got, f.Notice+string(jsonline.Lookup(f.Line, "n")))
		return nil
	}
}

func TestReadExternalFiles(t *testing.T) {
	l := &liveLog{t: t, path: filepath.Join(t.TempDir(), "web.log"), onRecord: func() {}}
	other := filepath.Join(l.dir(), "db.txt")
	testutil.AppendFile(l.t, l.path+".2", externalLines(1, 2))
	l.gzipFile(l.path + ".2")
	testutil.AppendFile(l.t, l.path+".1", externalLines(4, 5))
	testutil.AppendFile(l.t, l.path, strings.TrimSpace(externalLines(7, 8)))
	testutil.AppendFile(l.t, other, externalLines(1, 6))
	before, _ := os.ReadDir(l.dir())
	five := filter.Filter{Expr: filter.Equal("n", "5")}
	for _, c := range []struct {
		paths []string
		req   Request
		want  string
	}{
		{[]string{l.path}, Request{}, "1 2 4 5 7 8"},
		{[]string{l.path}, Request{Selection: Selection{Last: 1}}, "8"},
		{[]string{l.path}, Request{Selection: Selection{Last: 1, ContextRecords: 1, Filter: five}}, "4 5 7"},
		{[]string{l.path}, Request{Selection: Selection{Filter: filter.Filter{Since: time.Date(2026, 12, 22, 22, 0, 5, 0, time.UTC)}}}, "5 7 8"},
		{[]string{l.path, other, l.path + ".1"}, Request{}, "1 1 2 4 5 6 7 8"},
		{[]string{l.path, other}, Request{Selection: Selection{Last: 3}}, "6 7 8"},
	} {
		var got []string
		log := open(t, c.paths...)
		if err := log.Read(t.Context(), c.req, numbersInto(&got)); err != nil || strings.Join(got, " ") != c.want || !log.AllExternal() {
			t.Errorf("%+v: %v, %v", c, got, err)
		}
	}
	if after, _ := os.ReadDir(l.dir()); len(after) != len(before) {
		t.Errorf("reading has written files: %v", after)
	}
}

func TestFollowExternalFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &liveLog{t: t, path: filepath.Join(t.TempDir(), "web.log"), onRecord: func() {}}
		testutil.AppendFile(l.t, l.path, externalLines(1, 2, 3))
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var got []string
		log := open(t, l.path)
		go func() {
			_ = log.Follow(ctx, Request{Selection: Selection{Last: 2}}, numbersInto(&got), func() error { return nil })
		}()
		want := func(numbers string) {
			t.Helper()
			time.Sleep(time.Second + source.PollEvery/3)
			synctest.Wait()
			if strings.Join(got, " ") != numbers {
				t.Fatalf("%q, want %s", got, numbers)
			}
		}
		want("2 3")
		half := externalLines(4)
		testutil.AppendFile(l.t, l.path, half[:10])
		want("2 3")
		testutil.AppendFile(l.t, l.path, half[10:]+externalLines(5))
		testutil.Must(l.t, os.Rename(l.path, l.path+".1"))
		testutil.AppendFile(l.t, l.path, externalLines(6, 7))
		want("2 3 4 5 6 7")
		testutil.WriteFile(l.t, l.path, externalLines(8))
		want("2 3 4 5 6 7 " + l.path + " was truncated, and no copy was found; any lines that were not yet read are missing 8")
	})
}

func TestDatedBackupsAreReadInOrder(t *testing.T) {
	for _, suffixes := range []string{
		".2026-12-30 .2026-12-30.1 .2026-12-30.2 .2026-12-30.10 .2026-12-30.999 .2026-12-30.1000 .2026-12-31.1",
		".2026-12-30_10-00 .2026-12-30_10-00.9 .2026-12-30_10-00.10 .2026-12-30_10-05",
		"-20261230-9 -20261230-10 -20261230-100",
		"-20261229 -2026-12-30 -202612300930 -2026-12-30_10-00 -2026123011 -2026.12.31",
		"-20261230-1798191350 -20261230-1798191401",
	} {
		path := filepath.Join(t.TempDir(), "web.log")
		all := strings.Fields(suffixes)
		for i, suffix := range all {
			testutil.WriteFile(t, path+suffix, externalLines(i+1))
		}
		wantRead(t, open(t, path), Request{}, upTo(1, len(all))...)
	}
}

func TestZipArchiveGetsANote(t *testing.T) {
	for method, want := range map[uint16]string{zip.Deflate: "is not read: it is a zip", zip.Store: "as plain text, but it is a zip"} {
		var archive strings.Builder
		w := zip.NewWriter(&archive)
		fmt.Fprint(testutil.Value(w.CreateHeader(&zip.FileHeader{Name: "web.log", Method: method})), externalLines(1, 2))
		testutil.Must(t, w.Close())
		path := filepath.Join(t.TempDir(), "web.log.1.zip")
		testutil.WriteFile(t, path, archive.String())
		got := contents(t, open(t, path))
		if hasRecords := len(got) > 1; !strings.Contains(fmt.Sprint(got), want) || hasRecords != (method == zip.Store) {
			t.Errorf("got %q, want the note %q, and records only from stored text", got, want)
		}
	}
}

func TestTarArchiveGetsANote(t *testing.T) {
	const want = "is read as plain text, but it is a tar archive; unpack it first"
	pack := func(format tar.Format, text string) string {
		var archive strings.Builder
		w := tar.NewWriter(&archive)
		testutil.Must(t, w.WriteHeader(&tar.Header{Name: "web.log", Size: int64(len(text)), Format: format}))
		fmt.Fprint(w, text)
		testutil.Must(t, w.Close())
		return archive.String()
	}
	for name, c := range map[string]struct {
		content   string
		isArchive bool
	}{
		"POSIX":     {pack(tar.FormatUSTAR, externalLines(1, 2)), true},
		"GNU, gzip": {testutil.Gzip(pack(tar.FormatGNU, externalLines(1, 2))), true},
		"text":      {strings.Repeat("x", 256) + "mustard\n", false},
	} {
		path := filepath.Join(t.TempDir(), "bundle")
		testutil.WriteFile(t, path, c.content)
		pipe, w := openStdin(t)
		go func() {
			defer w.Close()
			fmt.Fprint(w, c.content)
		}()
		for _, log := range []*Log{open(t, path), pipe} {
			got := fmt.Sprint(contents(t, log))
			if strings.Contains(got, want) != c.isArchive || strings.Contains(got, "copytruncate") {
				t.Errorf("%s: got %q, want the note %q only for an archive, and none on NULs", name, got, want)
			}
		}
	}

	// Read as text, a log directory would have each record twice, and its state files as more.
	path := testutil.WriteFile(t, filepath.Join(t.TempDir(), "logs.tgz"), testutil.Gzip(pack(tar.FormatGNU, numberedLines(1, 1, 2))))
	log, err := Open(path)
	if err == nil {
		err = log.Read(t.Context(), Request{}, func(Result) error { return nil })
	}
	if !strings.Contains(fmt.Sprint(err), "it is a tar archive; unpack it first") {
		t.Errorf("got the error %v for an archive of a logbraid log, want a refusal with the advice", err)
	}
}

func TestNoteGivesTheRunsOfFilesOfTheSameName(t *testing.T) {
	write := func(name, text string) string {
		path := filepath.Join(t.TempDir(), name)
		testutil.WriteFile(t, path, text)
		return path
	}
	first := write("0.log", externalLines(1))
	second := write("0.log", externalLines(3))
	testutil.WriteFile(t, second+".1", externalLines(2))
	log := open(t, first, second)
	_, list, _ := strings.Cut(strings.Join(log.InfoNotes(filter.Filter{}), ""), ": ")
	runs := map[string]string{}
	for entry := range strings.SplitSeq(list, ", ") {
		run, path, _ := strings.Cut(entry, " is ")
		runs[path] = run
	}
	for i, path := range []string{first, second + ".1", second} {
		wantRead(t, log, Request{Selection: Selection{Filter: filter.Filter{Expr: filter.Equal("run", runs[path])}}}, i+1)
	}

	const ownWorker = `{"time":"2026-12-22T22:00:00Z","level":"info","msg":"up","worker":"web1"}` + "\n"
	t.Chdir(filepath.Dir(first))
	for _, other := range []string{"0.log", write("1.log", externalLines(2)), write("0.log", ownWorker)} {
		if notes := open(t, first, other).Notes(filter.Filter{}); notes != nil {
			t.Errorf("with %s: got the notes %q, want none", other, notes)
		}
	}
}
