package reader

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/follow"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A liveLog is a log that a test writes while a reader follows it, in virtual time.
type liveLog struct {
	t        *testing.T
	path     string
	onRecord func() // is called for each record that the reader shows

	mu  sync.Mutex
	got []int
}

// notice represents a Result.Notice note in a list of record numbers.
const notice = 0

func withLog(t *testing.T, test func(l *liveLog)) {
	path := filepath.Join(t.TempDir(), "app.jsonl")
	synctest.Test(t, func(t *testing.T) { test(&liveLog{t: t, path: path, onRecord: func() {}}) })
}

// numberedLines returns records with a message of the given size, each in a separate run.
func numberedLines(size int, numbers ...int) string {
	var b strings.Builder
	for _, n := range numbers {
		b.WriteString(line(fmt.Sprint("w", n), n, record.Info, strings.Repeat("x", size)))
	}
	return b.String()
}

func (l *liveLog) write(numbers ...int) {
	testutil.AppendFile(l.t, l.path, numberedLines(1000, numbers...))
}

func (l *liveLog) name(generation int) string { return fmt.Sprintf("%s.%06d", l.path, generation) }

func (l *liveLog) rotate(generation int) {
	testutil.Must(l.t, os.Rename(l.path, l.name(generation)))
	l.write()
}

func (l *liveLog) compress(generation int) { l.gzipFile(l.name(generation)) }

func (l *liveLog) gzipFile(path string) {
	testutil.AppendFile(l.t, path+".gz", testutil.Gzip(testutil.ReadFile(l.t, path)))
	testutil.Must(l.t, os.Remove(path))
}

func (l *liveLog) follow(q Request, others ...string) {
	log := open(l.t, append(others, l.path)...)
	ended := make(chan error)
	go func() {
		ended <- log.Follow(l.t.Context(), q, func(f Result) error {
			l.onRecord()
			l.mu.Lock()
			defer l.mu.Unlock()
			return collectNumbers(&l.got)(f)
		}, func() error { return nil })
	}()
	l.t.Cleanup(func() {
		if err := <-ended; !errors.Is(err, context.Canceled) {
			l.t.Error(err)
		}
	})
	synctest.Wait()
}

// shownAfter waits for d, and returns what the reader has shown since the last call.
func (l *liveLog) shownAfter(d time.Duration) []int {
	time.Sleep(d)
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	got := l.got
	l.got = nil
	return got
}

func (l *liveLog) want(numbers ...int) {
	l.t.Helper()
	if got := l.shownAfter(time.Second); !slices.Equal(got, numbers) {
		l.t.Errorf("shown: %v, want %v", got, numbers)
	}
}

func TestFollowRepeatsNoRecordAfterRotation(t *testing.T) {
	withLog(t, func(l *liveLog) {
		l.write(1)
		l.rotate(1)
		l.write(upTo(2, 80)...)
		l.follow(Request{Selection: Selection{Last: 1}})
		l.want(80)
		l.write(81)
		l.rotate(2)
		l.compress(2)
		l.write(82)
		l.want(81, 82)
	})
}

func TestFollowReportsDeletedFiles(t *testing.T) {
	withLog(t, func(l *liveLog) {
		l.write(1)
		l.follow(Request{})
		for n := 1; n <= 3; n++ {
			l.rotate(n)
			l.write(n + 1)
		}
		testutil.Must(l.t, errors.Join(os.Remove(l.name(1)), os.Remove(l.name(2))))
		l.want(1, notice, 3, 4)

		// The file that the reader has open is not missed.
		l.rotate(4)
		l.write(5)
		l.rotate(5)
		testutil.Must(l.t, errors.Join(os.Remove(l.name(3)), os.Remove(l.name(4))))
		l.want(5)
	})
}

// The collector keeps writing to a file that logrotate has renamed, until it notices.
func TestFollowSurvivesExternalRename(t *testing.T) {
	withLog(t, func(l *liveLog) {
		l.write(1)
		l.follow(Request{})
		testutil.Must(l.t, os.Rename(l.path, l.path+".1"))
		l.write()
		l.want(1)
		testutil.AppendFile(l.t, l.path+".1", numberedLines(10, 2))
		l.write(3)
		l.want(2, 3)
	})
}

// A collector is killed during a commit. The reader starts, and then a new collector truncates more than the reader has
// shown.
func TestFollowSurvivesRollbackPastItsStart(t *testing.T) {
	withLog(t, func(l *liveLog) {
		l.write(upTo(1, 99)...)
		l.follow(Request{Selection: Selection{Last: 1}})
		l.want(99)
		testutil.Must(l.t, os.Truncate(l.path, int64(len(numberedLines(1000, 1, 2)))))
		l.write(100)
		l.write(upTo(3, 99)...)
		l.want(100)
	})
}

func TestFollowSurvivesRecreatedDirectory(t *testing.T) {
	needs.Unix(t, "remove a directory with an open file")
	withLog(t, func(l *liveLog) {
		l.write(1)
		l.rotate(1)
		l.write(2)
		l.follow(Request{})
		testutil.Must(l.t, os.RemoveAll(filepath.Dir(l.path)))
		l.want(1, 2)
		testutil.Must(l.t, os.Mkdir(filepath.Dir(l.path), 0o700))
		l.write(3)
		l.rotate(1)
		l.write(4)
		l.want(3, 4)
	})
}

// A file may begin with an old record whose worker was disconnected for a while.
func TestSinceHandlesOutOfOrderRecord(t *testing.T) {
	withLog(t, func(l *liveLog) {
		l.write(2, 5)
		l.rotate(1)
		l.write(1, 6)
		l.follow(Request{Selection: Selection{Filter: filter.Filter{Since: noon.Add(5 * time.Second)}}})
		l.want(5, 6)
	})
}

// A reader that can keep up is never throttled. One that cannot pauses, and shows everything later.
func TestFollowBacksOffWhenBehind(t *testing.T) {
	for faster, want := range map[int][2]int{1: {195, 200}, 3: {30, 70}} { // records shown in two seconds
		withLog(t, func(l *liveLog) {
			const each, size = 10 * time.Millisecond, 10_000
			l.onRecord = func() { time.Sleep(each) }
			n := 50
			testutil.AppendFile(l.t, l.path, numberedLines(size, upTo(1, n)...))
			l.follow(Request{})
			var got []int
			for range 200 {
				testutil.AppendFile(l.t, l.path, numberedLines(size, upTo(n+1, n+faster)...))
				n += faster
				got = append(got, l.shownAfter(each)...)
			}
			if len(got) < want[0] || len(got) > want[1] {
				t.Errorf("the log grows %d times as fast as it is read: %d records shown, want %d to %d", faster, len(got), want[0], want[1])
			}
			if got = append(got, l.shownAfter(10*time.Second)...); !slices.Equal(got, upTo(1, n)) {
				t.Errorf("in the end %d of %d records are shown", len(got), n)
			}
		})
	}
}

// A throttled reader reads no large file whole, rotated or not.
func TestThrottledReaderSkipsLargeFiles(t *testing.T) {
	withLog(t, func(l *liveLog) {
		large := func(n int) { // mostly holes
			l.write(n)
			for size := int64(1 << 20); size < follow.MaxBacklog+2<<20; size += 1 << 20 {
				testutil.Must(l.t, os.Truncate(l.path, size))
				testutil.AppendFile(l.t, l.path, "\n")
			}
		}
		large(1)
		l.write(2)
		l.follow(Request{Selection: Selection{Last: 10}, ReadOptions: ReadOptions{Throttled: true}})
		l.want(notice, 2, notice) // the last note counts the holes as invalid lines
		l.rotate(1)
		large(3)
		l.rotate(2)
		large(4)
		l.write(5)
		l.want(notice, notice, 5, notice)
	})
}

func TestTruncatedCompressedFileIsReported(t *testing.T) {
	withLog(t, func(l *liveLog) {
		l.write(1)
		l.rotate(1)
		l.compress(1)
		testutil.Must(l.t, os.Truncate(l.name(1)+".gz", 40))
		l.write(2)
		l.follow(Request{})
		l.want(notice, 2)
	})
}

// A collector is killed during a file's first commit. The next one empties the file and logs its start. The resent records
// begin another file, with the same first line, which is rotated between two polls of the reader.
func TestFollowSurvivesRollbackOfWholeFile(t *testing.T) {
	withLog(t, func(l *liveLog) {
		l.write(1)
		l.rotate(1)
		l.write(2, 3)
		l.follow(Request{})
		l.want(1, 2, 3)
		testutil.Must(l.t, os.Truncate(l.path, 0))
		l.write(100)
		l.want(100)
		l.rotate(2)
		l.write(2, 3, 4)
		l.rotate(3)
		l.write(5)
		l.want(4, 5)
		l.rotate(4)
		l.write(6)
		l.want(6)
	})
}
