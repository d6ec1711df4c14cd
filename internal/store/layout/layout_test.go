package layout

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// write creates a file with one record of the given day, compressed if the name ends in .gz.
func write(t *testing.T, dir, name string, day int) {
	t.Helper()
	text := []byte(recordOf(day))
	if strings.HasSuffix(name, ".gz") {
		text = testutil.Gzip(text)
	}
	path := filepath.Join(dir, name)
	testutil.Must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, text, 0o600)))
}

func recordOf(day int) string { return fmt.Sprintf(`{"time":"2026-01-%02dT00:00:00Z"}`+"\n", day) }

// expectDays checks that the files have the days 1 to n.
func expectDays(t *testing.T, files []File, n int) {
	t.Helper()
	if len(files) != n {
		t.Fatalf("%d files, want %d: %v", len(files), n, files)
	}
	for i, f := range files {
		file, done, err := f.Open()
		testutil.Must(t, err)
		got, err := io.ReadAll(testutil.Value(Decompress(io.NewSectionReader(file, 0, 1<<20))))
		if done(); err != nil || string(got) != recordOf(i+1) {
			t.Errorf("file %d, %s: %s %v", i+1, f.Path, got, err)
		}
	}
}

func TestListOldestFirst(t *testing.T) {
	for _, suffixes := range []string{
		".000009.gz .000010 .1000000", ".10.gz .9.gz .2.gz .1", ".1 .0", "-20261231.gz -20270101", "-2026123123 -2027010100",
		".2026-12-31.gz .2027-01-01", "-20261225-1798191350 -20261225-1798191351", ".1798191350.gz .1798277750",
		".2.gz .1 .000003 -20260104 .000005 .1798191350", "-20261220 -2026-12-23 -20261224",
	} {
		t.Run(suffixes, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "run[1]")
			all := append(strings.Fields(suffixes), "")
			for i, suffix := range all {
				write(t, dir, "app.jsonl"+suffix, i+1)
			}
			for _, unrelated := range []string{".bak", "~", ".gz", ".000011.gz.tmp", ".damaged-1", ".old.1", "x.1", ".3/file"} {
				write(t, dir, "app.jsonl"+unrelated, 30)
			}
			files, err := List(filepath.Join(dir, "app.jsonl"))
			testutil.Must(t, err)
			defer CloseFiles(files)
			expectDays(t, files, len(all))
		})
	}
}

func TestOpenFindsFilesRenamedAfterListing(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	for day, name := range []string{"a.000001", "a.2.gz", "a.1", "a"} {
		write(t, dir, name, day+1)
	}
	// Both are being compressed.
	testutil.Must(t, errors.Join(os.WriteFile(at("a.000001.gz"), nil, 0o600), os.WriteFile(at("a.1.gz"), []byte("\x1f\x8b"), 0o600)))
	files, err := List(at("a"))
	testutil.Must(t, err)
	defer CloseFiles(files)
	expectDays(t, files, 4)

	testutil.Must(t, errors.Join(os.Remove(at("a.000001")), os.Remove(at("a.1.gz")), os.Rename(at("a.2.gz"), at("a.3.gz")), os.Rename(at("a"), at("a.1"))))
	write(t, dir, "a.000001.gz", 1)
	write(t, dir, "a.2.gz", 3)
	write(t, dir, "a", 5)
	expectDays(t, files, 4)

	testutil.Must(t, os.Remove(at("a.3.gz")))
	if _, _, err := files[1].Open(); !errors.Is(err, fs.ErrNotExist) {
		t.Error("a deleted file, whose name another has now:", err)
	}
}

func TestLineReader(t *testing.T) {
	long := strings.Repeat("x", 600_000)
	text := "\xef\xbb\xbfa\r\n\n" + long + "\nb\nrest"
	for _, in := range []io.Reader{iotest.OneByteReader(strings.NewReader(text)), iotest.DataErrReader(strings.NewReader(text))} {
		l := NewLineReader(in)
		for _, want := range []string{"a", "", long, "b"} {
			if line, err := l.Next(); err != nil || string(line) != want {
				t.Fatalf("%.20q %v, want %.20q", line, err, want)
			}
		}
		if _, err := l.Next(); err != io.EOF || l.TrailingLen() != 4 || l.Offset != int64(len(text)-4) {
			t.Error(err, l.TrailingLen(), l.Offset)
		}
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

func TestLineOfAGigabyteIsSkipped(t *testing.T) {
	l := NewLineReader(io.MultiReader(io.LimitReader(zeros{}, 1<<30), strings.NewReader("\nnext\n")))
	if _, err := l.Next(); err != ErrTooLong || l.Offset != 1<<30+1 || cap(l.buf) > MaxLineLen {
		t.Fatal(err, l.Offset, cap(l.buf))
	}
	if line, err := l.Next(); string(line) != "next" {
		t.Errorf("%.20q %v", line, err)
	}
}

func TestFindAfterHandlersChanged(t *testing.T) {
	dir := t.TempDir()
	testutil.Must(t, os.Mkdir(StatePath(dir), 0o700))
	find := func(name, lacks string) {
		t.Helper()
		if l, err := FindMainLog(dir); err != nil || l.Name != name || !strings.Contains(l.Handler.DescribeOmissions(), lacks) || lacks == "" && l.Handler.DescribeOmissions() != "" {
			t.Errorf("%+v %v, want %s, lacking %q", l, err, name, lacks)
		}
	}
	main := FileHandler{Path: DefaultLog, JSON: true, Main: true}
	write(t, dir, DefaultLog, 1) // as written by a collector that saved no list of handlers
	find(DefaultLog, "")

	testutil.Must(t, WriteHandlers(dir, []FileHandler{{Path: "{worker}.jsonl", JSON: true}}))
	find(DefaultLog, "no longer written")
	write(t, dir, "w1.jsonl.000001", 2)
	if l, err := FindMainLog(dir); !errors.Is(err, ErrSeveralLogs) || !strings.Contains(err.Error(), "w1.jsonl") {
		t.Error(l, err)
	}

	testutil.Must(t, WriteHandlers(dir, []FileHandler{main}))
	find(DefaultLog, "earlier starts")
	main.Path = "sub/warn.jsonl"
	main.Filter = "level=warn"
	testutil.Must(t, WriteHandlers(dir, []FileHandler{main}))
	find(main.Path, "level=warn")
}

// TestOnlyLayoutDefinesFileNames checks that no other package defines the names or formats of the log's files.
func TestOnlyLayoutDefinesFileNames(t *testing.T) {
	literal := regexp.MustCompile(`"\.logbraid["/]|"\.(gz|zst)"|\.%06d|(gzip|zstd)\.NewReader|"rejected\.jsonl"`)
	module := os.DirFS("../../..")
	for _, top := range []string{"cmd", "internal", "pkg"} {
		testutil.Must(t, fs.WalkDir(module, top, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "internal/store/layout/") ||
				name == "internal/base/statefile/statefile.go" {
				return err
			}
			text, err := fs.ReadFile(module, name)
			if name == "internal/query/remote/stream.go" { // it decompresses a page's answer, not a file
				text = bytes.ReplaceAll(text, []byte("zstd.NewReader"), nil)
			}
			if found := literal.Find(text); found != nil {
				t.Errorf("%s has %s; use package layout", name, found)
			}
			return err
		}))
	}
}
