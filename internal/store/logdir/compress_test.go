//go:build unix

package logdir

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const firstRotated = "a.log.000001"

// newRotatedFixture returns a log with one rotated file, which is an hour old, and that file's text.
func newRotatedFixture(t *testing.T) (*fixture, string) {
	s := newFixture(t, Options{Sync: SyncNever})
	s.now = time.Now()
	text := line("a", 1) + line("a", 2)
	o := FileOptions{RotateSize: int64(len(text))}
	s.add("a.log", o, text)
	s.add("a.log", o, line("b", 1))
	s.putFile(firstRotated, text, time.Hour)
	return s, text
}

// putFile writes a file as another program would.
func (s *fixture) putFile(name, text string, age time.Duration) {
	s.t.Helper()
	at := s.now.Add(-age)
	s.must(errors.Join(os.WriteFile(s.absPath(name), []byte(text), 0o600), os.Chtimes(s.absPath(name), at, at)))
}

func (s *fixture) expectBytes(name, want string) {
	s.t.Helper()
	if got, err := os.ReadFile(s.absPath(name)); err != nil || string(got) != want {
		s.t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
	}
}

// restartWith reopens the directory, and sweeps a.log with other options.
func (s *fixture) restartWith(o FileOptions) {
	s.t.Helper()
	s.must(s.Close())
	s.open()
	_, err := s.OpenFile("a.log", o)
	s.must(errors.Join(err, s.MaintainAll()))
}

func TestPairOfAToolStaysUntilItExpires(t *testing.T) {
	text := line("a", 1) + line("a", 2)
	packed := string(testutil.Gzip(text))
	for name, c := range map[string]struct {
		plain, suffix, archive string
		plainAge, archiveAge   time.Duration
	}{
		"gzip has begun":            {text, ".gz", "", time.Hour, 0},
		"gzip is writing":           {text, ".gz", packed[:30], time.Hour, 0},
		"gunzip is writing":         {line("a", 1), ".gz", packed, 0, time.Hour},
		"gunzip has written all":    {text, ".gz", packed, 0, time.Hour},
		"killed gunzip, same times": {line("a", 1), ".gz", packed, time.Hour, time.Hour},
		"killed gzip, same times":   {text, ".gz", packed[:30], time.Hour, time.Hour},
		"xz has kept its input":     {text, ".xz", "\xfd7zXZ", time.Hour, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := newRotatedFixture(t)
			s.putFile(firstRotated, c.plain, c.plainAge)
			s.putFile(firstRotated+c.suffix, c.archive, c.archiveAge)
			for _, format := range []layout.Compression{layout.NoCompression, layout.Gzip, layout.Zstd} {
				s.restartWith(FileOptions{Compression: format, KeepFiles: 1})
				s.expectNames("a.log", firstRotated, firstRotated+c.suffix)
				s.expectBytes(firstRotated, c.plain)
				s.expectBytes(firstRotated+c.suffix, c.archive)
			}
			s.must(errors.Join(s.Close(), os.Remove(s.absPath(journalName))))
			s.open()
			s.expectEvents(Rebuilt)
			if last := s.Runs()["a"].LastSeq; last != 2 {
				t.Errorf("the rebuilt run is at %d, want 2", last)
			}
			s.restartWith(FileOptions{MaxAge: time.Minute})
			s.expectNames("a.log")
			s.expectEvents()
		})
	}
}

func TestMaxTotalCountsBothFilesOfAPair(t *testing.T) {
	s, text := newRotatedFixture(t)
	packed := string(testutil.Gzip(text))
	s.putFile(firstRotated+".gz", packed, time.Hour)
	newer := strings.Repeat(line("b", 2), 5) // half of the limit must be left
	s.restartWith(FileOptions{})
	s.add("a.log", FileOptions{}, newer)
	total := int64(len(text + packed + line("b", 1) + newer))
	s.restartWith(FileOptions{MaxTotalSize: total})
	s.expectNames("a.log", firstRotated, firstRotated+".gz")
	s.restartWith(FileOptions{MaxTotalSize: total - 1})
	s.expectNames("a.log")
}

func TestOwnPairIsFinishedAndCountsOnce(t *testing.T) {
	s, text := newRotatedFixture(t)
	s.putFile(firstRotated+".gz", string(testutil.Gzip(text)), time.Hour)
	s.restartWith(FileOptions{Compression: layout.Gzip, MaxTotalSize: int64(len(text+line("b", 1))) + 50})
	s.expectNames("a.log", firstRotated+".gz")
}

// changeTimes gives the first rotated file and its archive the change times of a case.
type changeTimes struct {
	filesystem.Root
	plain, archive time.Time
}

func (r changeTimes) Lstat(name string) (filesystem.Info, error) {
	info, err := r.Root.Lstat(name)
	if info.ChangeTime = r.archive; name == firstRotated {
		info.ChangeTime = r.plain
	}
	return info, err
}

func (r changeTimes) Open(name string, flag int) (filesystem.Handle, error) {
	h, err := r.Root.Open(name, flag)
	if err != nil || name != firstRotated {
		return h, err
	}
	return changedAt{h, r.plain}, nil
}

type changedAt struct {
	filesystem.Handle
	at time.Time
}

func (h changedAt) Stat() (filesystem.Info, error) {
	info, err := h.Handle.Stat()
	info.ChangeTime = h.at
	return info, err
}

// gunzip gives its output the archive's time, and then removes the archive.
func TestPlainFileStaysWhileGunzipMayRemoveTheArchive(t *testing.T) {
	for name, c := range map[string]struct {
		plainAge, archiveAge time.Duration
		want                 []string
	}{
		"just unpacked":     {0, time.Hour, []string{"a.log", firstRotated, firstRotated + ".gz"}},
		"unpacked long ago": {2 * unpackGrace, time.Hour, []string{"a.log", firstRotated + ".gz"}},
		"just compressed":   {time.Second, 0, []string{"a.log", firstRotated + ".gz"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, text := newRotatedFixture(t)
			s.putFile(firstRotated+".gz", string(testutil.Gzip(text)), time.Hour)
			s.root = changeTimes{s.root, time.Now().Add(-c.plainAge), time.Now().Add(-c.archiveAge)}
			s.must(s.applyRetention(map[string]FileOptions{"a.log": {Compression: layout.Gzip}}, s.partialPass()))
			s.expectNames(c.want...)
		})
	}
}

// compressionSpy calls a function when a compression has created its temporary file. The function's error aborts it.
type compressionSpy struct {
	filesystem.Root
	onStart func(name string) error
}

func (r compressionSpy) Open(name string, flag int) (filesystem.Handle, error) {
	if strings.HasSuffix(name, ".gz.tmp") {
		if err := r.onStart(name); err != nil {
			return nil, err
		}
	}
	return r.Root.Open(name, flag)
}

func TestCompressionGivesWayToAToolThatStartsLater(t *testing.T) {
	for _, suffix := range []string{".gz", ".zst", ".xz"} {
		for _, abort := range []error{nil, syscall.ENOSPC} {
			s, text := newRotatedFixture(t)
			s.root = compressionSpy{s.root, func(string) error {
				s.putFile(firstRotated+suffix, "growing", 0)
				return abort
			}}
			s.must(s.applyRetention(map[string]FileOptions{"a.log": {Compression: layout.Gzip}}, s.partialPass()))
			s.expectNames("a.log", firstRotated, firstRotated+suffix)
			s.expectBytes(firstRotated, text)
			s.expectBytes(firstRotated+suffix, "growing")
		}
	}
}

// lastCheckSpy calls a function when a compression has looked at its plain file, which is the last step before its rename.
type lastCheckSpy struct {
	filesystem.Root
	onCheck func()
}

func (r lastCheckSpy) Lstat(name string) (filesystem.Info, error) {
	info, err := r.Root.Lstat(name)
	if _, missing := r.Root.Lstat(name + ".gz.tmp"); missing == nil {
		r.onCheck()
	}
	return info, err
}

func TestCompressionGivesWayToAToolThatStartsAfterTheLastCheck(t *testing.T) {
	s, text := newRotatedFixture(t)
	s.root = lastCheckSpy{s.root, func() { s.putFile(firstRotated+".gz", "growing", 0) }}
	s.must(s.applyRetention(map[string]FileOptions{"a.log": {Compression: layout.Gzip}}, s.partialPass()))
	s.expectNames("a.log", firstRotated, firstRotated+".gz")
	s.expectBytes(firstRotated, text)
	s.expectBytes(firstRotated+".gz", "growing")
	s.expectEvents()
}

// As with "zcat backup.gz >a.log.000001".
func TestCompressionKeepsAFileThatGrows(t *testing.T) {
	s, text := newRotatedFixture(t)
	s.putFile(firstRotated, line("a", 1), 0)
	s.root = compressionSpy{s.root, func(string) error { return os.WriteFile(s.absPath(firstRotated), []byte(text), 0o600) }}
	s.must(s.applyRetention(map[string]FileOptions{"a.log": {Compression: layout.Gzip}}, s.partialPass()))
	s.expectNames("a.log", firstRotated)
}

// The plan for late.log arrives when the large file is begun.
func TestLargeFileDoesNotHoldUpSmallOnes(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	for name, lines := range map[string]int{firstRotated: 1000, "a.log.000002": 2, "b.log.000001": 1, "late.log.000001": 3} {
		s.putFile(name, strings.Repeat("text\n", lines), 0)
	}
	o := FileOptions{Compression: layout.Gzip}
	renames := &renameSpy{Root: s.root}
	s.root = compressionSpy{renames, func(name string) error {
		if name == firstRotated+".gz.tmp" {
			for _, log := range []string{"a.log", "late.log"} {
				s.housekeeper.queue <- &housekeepingPlan{
					root: renames, path: log, listing: s.newListCache(), compression: layout.Gzip, activeGen: 3,
				}
			}
		}
		return nil
	}}
	s.must(s.applyRetention(map[string]FileOptions{"a.log": o, "b.log": o}, s.partialPass()))
	want := []string{"b.log.000001.gz", "a.log.000002.gz", "late.log.000001.gz", firstRotated + ".gz"}
	if !slices.Equal(renames.targets, want) {
		t.Errorf("compressed %q, want %q", renames.targets, want)
	}
	if got := testutil.Value(s.readLineAt(firstRotated+".gz", 0)); string(got) != "text" {
		t.Errorf("the paused archive begins with %q, want text", got)
	}
	s.expectEvents()
}

// staleListing lists the names that a directory had earlier.
type staleListing struct {
	filesystem.Root
	names []string
}

func (r staleListing) List(string) ([]string, error) { return r.names, nil }

func TestRebuildFindsAFileCompressedSinceTheListing(t *testing.T) {
	s, text := newRotatedFixture(t)
	s.root = staleListing{s.root, s.names()}
	s.putFile(firstRotated+".gz", string(testutil.Gzip(text)), time.Hour)
	s.must(os.Remove(s.absPath(firstRotated)))
	scanner := &seqScanner{dir: s.Dir, maxSeq: map[string]uint64{}, lines: layout.NewLineReader(nil)}
	if _, err := scanner.readAll(t.Context(), "."); err != nil || scanner.maxSeq["a"] != 2 {
		t.Errorf("got the runs %v, %v; want a at 2", scanner.maxSeq, err)
	}
}

func TestZstdArchiveDeclaresItsSize(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	text := strings.Repeat(line("a", 1), 10_000) // several blocks
	o := FileOptions{RotateSize: int64(len(text)), Compression: layout.Zstd}
	s.add("a.log", o, text)
	s.add("a.log", o, line("b", 1))
	s.restartWith(o)
	var h zstd.Header
	s.must(h.Decode(testutil.Value(os.ReadFile(s.absPath(firstRotated + ".zst")))))
	if h.FrameContentSize != uint64(len(text)) {
		t.Errorf("got the size %d, want %d", h.FrameContentSize, len(text))
	}
}
