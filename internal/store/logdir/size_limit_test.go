//go:build unix

package logdir

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// randomLines returns n lines of 100 bytes, which compress to about half.
func randomLines(n int) string {
	r := rand.New(rand.NewPCG(uint64(n), 0))
	var b strings.Builder
	for range n {
		fmt.Fprintf(&b, "%016x%016x%016x%016x%016x%016x...\n", r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64())
	}
	return b.String()
}

func (s *fixture) has(name string) bool { return slices.Contains(s.names(), name) }

func TestNewLimitSparesALargeFileUntilHalfIsNew(t *testing.T) {
	const limit = 50_000
	keep := Keep{Size: limit}
	for name, o := range map[string]FileOptions{
		"max_total": {RotateSize: 3000, MaxTotalSize: limit},
		"keep":      keep.Cover(FileOptions{}, 1),
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, Options{Sync: SyncNever, Keep: keep})
			s.add("a.log", FileOptions{}, randomLines(1100))
			for range 2 { // the second start does not repeat the warning
				s.restartWith(o)
				for range 12 {
					s.add("a.log", o, randomLines(10))
				}
				s.must(s.MaintainAll())
			}
			if !s.has(firstRotated) {
				t.Fatalf("got %v, want the large file beside 24,000 new bytes", s.names())
			}
			s.expectEvents(SizeExceeded)

			s.add("a.log", o, randomLines(10))
			s.restartWith(o)
			if s.has(firstRotated) || !s.has("a.log.000002") {
				t.Errorf("got %v, want all but the large file", s.names())
			}
		})
	}
}

func TestFilesAreCompressedBeforeTheyCount(t *testing.T) {
	keep := Keep{Size: 50_000}
	for name, o := range map[string]FileOptions{
		"max_total": {RotateSize: 20_000, MaxTotalSize: keep.Size, Compression: layout.Zstd},
		"keep":      keep.Cover(FileOptions{Compression: layout.Zstd}, 1),
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, Options{Sync: SyncNever, Keep: keep})
			for range 6 {
				s.add("a.log", FileOptions{RotateSize: 60_000}, strings.Repeat("the same\n", 6600))
			}
			s.restartWith(o)
			s.add("a.log", o, "new\n")
			s.must(s.MaintainAll())
			if names := s.names(); len(names) != 7 || names[1] != firstRotated+".zst" {
				t.Errorf("got %v, want six archives", names)
			}
			s.expectEvents()
		})
	}
}

// fullRoot has no room for an archive.
type fullRoot struct{ filesystem.Root }

func (r fullRoot) Open(name string, flag int) (filesystem.Handle, error) {
	if strings.HasSuffix(name, ".zst.tmp") {
		return nil, errors.Join(r.Remove(name), errors.New("no space left on device"))
	}
	return r.Root.Open(name, flag)
}

func TestFilesThatCannotBeCompressedCount(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever})
	s.root = fullRoot{s.root}
	for range 6 {
		s.add("a.log", FileOptions{RotateSize: 1000, MaxTotalSize: 3000, Compression: layout.Zstd}, randomLines(10))
	}
	s.must(errors.Join(s.Audit(), s.MaintainAll()))
	s.expectNames("a.log", "a.log.000004", "a.log.000005")
	s.expectEvents(HousekeepingFailed)
}

func TestFilesDoNotPileUpIfNoJobFinishesACompression(t *testing.T) {
	aborted := make(chan struct{})
	close(aborted)
	s := newFixture(t, Options{Sync: SyncNever, Abort: aborted})
	s.housekeeper.stop() // it still deletes
	for range 8 {
		s.add("a.log", FileOptions{RotateSize: 1000, MaxTotalSize: 3000, Compression: layout.Zstd}, randomLines(10))
	}
	s.must(errors.Join(s.Audit(), s.MaintainAll()))
	s.expectNames("a.log", "a.log.000005", "a.log.000006", "a.log.000007")
	s.expectEvents(SizeExceeded)
}

func TestKeepDeletesTheMainLogLast(t *testing.T) {
	keep := Keep{Size: 50_000}
	for name, text := range map[string]FileOptions{"rotated by keep": {}, "rotated by its handler": {RotateSize: 1 << 20}} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, Options{Sync: SyncNever, Keep: keep, MainLog: "a.log"})
			for i, log := range []string{"a.log", "b.log"} {
				s.add(log, FileOptions{}, randomLines(300))
				written := s.now.Add(time.Duration(i) * time.Millisecond) // by one commit
				s.must(os.Chtimes(s.absPath(log), written, written))
			}
			s.restartWith(keep.Cover(FileOptions{}, 2))
			testutil.Value(s.OpenFile("b.log", keep.Cover(text, 2)))
			s.must(s.MaintainAll())
			if !s.has(firstRotated) || s.has("b.log.000001") {
				t.Errorf("got %v, want the rotated file of a.log alone", s.names())
			}
		})
	}
}

func TestKeepDeletesIdleLogsOfATemplateInTurn(t *testing.T) {
	keep := Keep{Size: 20_000}
	o := keep.Cover(FileOptions{}, 1)
	s := newFixture(t, Options{Sync: SyncNever, Keep: keep, Retention: map[string]FileOptions{"{worker}.log": o}})
	s.AddTemplate(LogTemplate{Path: "{worker}.log", Options: o, MayOwn: func(string) bool { return true }, OnExpired: func(string) {}})
	s.now = time.Now()
	s.add("gone.log", o, "its only line\n")
	for range 50 {
		s.now = s.now.Add(time.Second)
		s.add("busy.log", o, randomLines(10))
	}
	if names := s.names(); slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "gone") }) {
		t.Errorf("got %v, want no file of the oldest log", names)
	}
	s.expectEvents()
}

func TestKeepMakesRoomOnAFullDisk(t *testing.T) {
	keep := Keep{Size: 3000}
	o := keep.Cover(FileOptions{Compression: layout.Zstd}, 1)
	s := newFixture(t, Options{Sync: SyncNever, Keep: keep, Retention: map[string]FileOptions{"a.log": o}})
	for range 5 {
		s.add("a.log", FileOptions{RotateSize: 1000}, randomLines(10))
	}
	housekeeper := s.housekeeper
	s.housekeeper = nil // as during Open
	s.reclaimSpace()
	s.housekeeper = housekeeper
	s.expectNames("a.log", "a.log.000003", "a.log.000004")
}

func TestUsageFollowsRetention(t *testing.T) {
	s := newFixture(t, Options{Sync: SyncNever, MainLog: "a.log"})
	record := func(second int) string { return fmt.Sprintf(`{"time":"2026-01-01T00:00:%02dZ"}`+"\n", second) }
	for second := range 5 {
		s.now = s.now.Add(time.Minute)
		s.add("a.log", FileOptions{RotateSize: 1, KeepFiles: 2}, record(second))
		s.must(s.Maintain())
		kept := min(second+1, 3)
		oldest := time.Date(2026, 1, 1, 0, 0, second+1-kept, 0, time.UTC)
		if u := s.Usage(); u.Bytes != int64(kept*len(record(0))) || !u.Oldest.Equal(oldest) {
			t.Errorf("got %+v, want %d records since %v", u, kept, oldest)
		}
	}
}

// Earlier releases counted every file in full, and deleted from the first that did not fit. An upgrade must delete no more.
func TestSizeLimitDeletesNoFileThatFits(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	for range 2000 {
		l := sizeLimit{bytes: 100, minLeft: 50, active: r.Int64N(70)}
		for i := range r.Uint64N(8) {
			l.files = append(l.files, generation{number: i + 1, size: r.Int64N(1 << r.IntN(8)), awaitsCompression: r.IntN(4) == 0})
		}
		c := l.cut()
		if deleted := len(l.files) - len(c.files); deleted > 0 && (c.used+l.files[deleted-1].size <= l.bytes || c.used < l.minLeft) {
			t.Fatalf("%+v: deleted %d files and left %d bytes", l, deleted, c.used)
		}
	}
}

// The real housekeeper is slower than this writer.
func TestWriterWaitsForCompression(t *testing.T) {
	keep := Keep{Size: 160_000}
	d := testutil.Value(Open(t.Context(), t.TempDir(), Options{Sync: SyncNever, Keep: keep}))
	defer d.Close()
	d.limits.openedAt = time.Time{} // the file system's clock is coarse
	f := testutil.Value(d.OpenFile("a.log", keep.Cover(FileOptions{Compression: layout.Gzip}, 1)))
	lines := []byte(randomLines(25))
	for range 200 {
		f.Append(lines)
		began := time.Now()
		testutil.Must(t, d.Commit(Commit{}))
		if time.Since(began) >= maxCompressionWait {
			t.Skip("the machine is so busy that the writer gave up waiting")
		}
		var total int64
		for _, g := range testutil.Value(d.generations(d.activeFile("a.log"), f.opts, d.newListCache())) {
			if g.number > d.history.Base.RetiredUpTo["a.log"] {
				total += g.size
			}
		}
		if total += f.committedState.To; total > keep.Size+keep.Size/10 {
			t.Fatalf("got %d bytes, want at most a tenth more than %d", total, keep.Size)
		}
	}
}

func TestKeepLeavesRoomForLargeCommits(t *testing.T) {
	keep := Keep{Size: 50_000}
	s := newFixture(t, Options{Sync: SyncNever, Keep: keep})
	lines := randomLines(100)
	for range 12 {
		if used := s.Usage().Bytes + int64(len(lines)); used > keep.Size+keep.Size/10 {
			t.Fatalf("the next commit would make %d bytes, want at most a tenth more than %d", used, keep.Size)
		}
		s.add("a.log", keep.Cover(FileOptions{}, 1), lines)
		s.now = s.now.Add(time.Second)
		s.must(s.Audit())
	}
}
