//go:build unix

package reader

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A rotatingLog is another program's log with a follower, in virtual time. The follower runs only during expect.
type rotatingLog struct {
	t         *testing.T
	path      string
	rotations int
	lines     int
	got, want []string

	mayOmitSeq bool
}

func runWithRotatingLog(t *testing.T, name string, test func(*rotatingLog)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(&rotatingLog{t: t, path: filepath.Join(t.TempDir(), "web.log")}) })
	})
}

// follow starts a follower at the end of the log.
func (l *rotatingLog) follow() {
	ctx, stop := context.WithCancel(l.t.Context())
	l.t.Cleanup(stop)
	log := open(l.t, l.path)
	go func() {
		_ = log.Follow(ctx, Request{Last: -1, MayOmitSeq: l.mayOmitSeq}, numbersInto(&l.got), func() error { return nil })
	}()
	time.Sleep(source.PollEvery / 3)
	l.want = nil
	l.expect()
}

// write appends the next line to the file with this suffix.
func (l *rotatingLog) write(suffix string) {
	l.lines++
	l.want = append(l.want, fmt.Sprint(l.lines))
	testutil.AppendFile(l.t, l.path+suffix, externalLines(l.lines))
	l.touch(suffix)
}

// touch sets a modification time that rises with each line, which the file system's clock is too coarse for.
func (l *rotatingLog) touch(suffix string) {
	at := time.Unix(int64(1e9+l.lines), 0)
	testutil.Must(l.t, os.Chtimes(l.path+suffix, at, at))
}

func (l *rotatingLog) rename(suffix string) { testutil.Must(l.t, os.Rename(l.path, l.path+suffix)) }

func (l *rotatingLog) truncate() {
	testutil.WriteFile(l.t, l.path, "")
	l.touch("")
}

func (l *rotatingLog) copyTo(suffix string) {
	text := testutil.ReadFile(l.t, l.path)
	if strings.HasSuffix(suffix, ".gz") {
		text = testutil.Gzip(text)
	}
	testutil.WriteFile(l.t, l.path+suffix, text)
	l.touch(suffix)
}

// nextSuffix formats the number of the next rotation.
func (l *rotatingLog) nextSuffix(format string) string {
	l.rotations++
	return fmt.Sprintf(format, l.rotations)
}

// shift renumbers the backups as logrotate does, and returns the suffix that is then free.
func (l *rotatingLog) shift(ext string) string {
	for n := l.rotations; n > 0; n-- {
		testutil.Must(l.t, os.Rename(fmt.Sprint(l.path, ".", n, ext), fmt.Sprint(l.path, ".", n+1, ext)))
	}
	l.rotations++
	return ".1" + ext
}

func (l *rotatingLog) expect() {
	l.t.Helper()
	time.Sleep(4 * source.PollEvery)
	synctest.Wait()
	if got := strings.ReplaceAll(fmt.Sprint(l.got), l.path, "FILE"); got != fmt.Sprint(l.want) {
		l.t.Fatalf("got %s, want %s", got, l.want)
	}
}

func TestExternalFollowerReadsEachLineOnce(t *testing.T) {
	for name, rotate := range map[string]func(*rotatingLog){
		"descending":        func(l *rotatingLog) { l.rename(l.shift("")) },
		"ascending":         func(l *rotatingLog) { l.rename(l.nextSuffix(".%d")) },
		"epoch":             func(l *rotatingLog) { l.rename(l.nextSuffix(".18000000%02d")) },
		"date and index":    func(l *rotatingLog) { l.rename(l.nextSuffix(".2026-01-01.%d")) },
		"copytruncate":      func(l *rotatingLog) { l.copyTo(l.shift("")) },
		"copytruncate gzip": func(l *rotatingLog) { l.copyTo(l.shift(".gz")) },
		"ring": func(l *rotatingLog) {
			l.rotations %= 4
			l.rename(l.nextSuffix(".%d"))
		},
		"gzip": func(l *rotatingLog) {
			l.copyTo(l.nextSuffix("-202601%02d.gz"))
			testutil.Must(l.t, os.Remove(l.path))
		},
	} {
		runWithRotatingLog(t, name, func(l *rotatingLog) {
			// w writes, r rotates, f starts the follower, and a space lets it run.
			for _, step := range "wrwrwf rw wrwww wrwrwrw r w wrwr wrwrw w " {
				switch step {
				case 'w':
					l.write("")
				case 'r':
					rotate(l)
					l.truncate()
				case 'f':
					l.follow()
				default:
					l.expect()
				}
			}
		})
	}
	runWithRotatingLog(t, "same first line", func(l *rotatingLog) {
		l.write("")
		l.follow()
		for range 2 {
			for range 3 {
				l.rename(l.shift(""))
				testutil.WriteFile(l.t, l.path, externalLines(0))
				l.want = append(l.want, "0")
				l.write("")
			}
			l.expect()
		}
	})
	runWithRotatingLog(t, "writers reopen late", func(l *rotatingLog) {
		l.write("")
		l.follow()
		l.rename(l.shift(""))
		l.truncate()
		time.Sleep(2 * time.Minute)
		for _, suffix := range []string{".1", "", ".1", ""} {
			l.write(suffix)
			l.expect()
		}
		l.rename(l.shift(""))
		l.write("")
		l.expect()
	})
}

func TestExternalFollowerReportsWhatItMayHaveMissed(t *testing.T) {
	runWithRotatingLog(t, "deleted backups", func(l *rotatingLog) {
		l.write("")
		l.follow()
		for range 3 {
			l.rename(".1")
			l.write("")
		}
		l.want[0] = "records may be missing here: backups of FILE were deleted while the reader was behind"
		l.expect()
	})
	runWithRotatingLog(t, "unrecognized names", func(l *rotatingLog) {
		l.write("")
		l.follow()
		rotate := func() {
			l.rename(l.nextSuffix(".%02d-01-2027"))
			l.write("")
		}
		for range 2 {
			rotate()
			l.expect()
		}
		rotate()
		rotate()
		l.want[2] = "FILE was replaced, and no backup was recognised; if that happened more than once, records are missing"
		l.expect()
	})
}

// rotatelogs and cronolog write to dated files, and keep the log's name as a link to the newest.
func TestExternalLogThatIsALinkIsReadOnce(t *testing.T) {
	for name, link := range map[string]func(string, string) error{"symbolic": os.Symlink, "hard": os.Link} {
		runWithRotatingLog(t, name, func(l *rotatingLog) {
			rotate := func() {
				suffix := l.nextSuffix(".202601%02d")
				l.write(suffix)
				testutil.Must(l.t, os.RemoveAll(l.path))
				testutil.Must(l.t, link(l.path+suffix, l.path))
			}
			rotate()
			l.follow()
			for _, rotations := range []int{1, 2} {
				for range rotations {
					rotate()
				}
				l.expect()
			}
			var all []string
			testutil.Must(l.t, open(l.t, l.path).Read(l.t.Context(), Request{}, numbersInto(&all)))
			if got := fmt.Sprint(all); got != "[1 2 3 4]" {
				l.t.Errorf("a finite read got %s, want [1 2 3 4]", got)
			}
		})
	}
}

// writeAt writes the next line at an offset, as a program that was started with ">" does. It returns the offset after it.
func (l *rotatingLog) writeAt(offset int64) int64 {
	l.lines++
	l.want = append(l.want, fmt.Sprint(l.lines))
	return offset + l.overwrite(offset, externalLines(l.lines))
}

func (l *rotatingLog) overwrite(offset int64, text string) int64 {
	f := testutil.Value(os.OpenFile(l.path, os.O_WRONLY|os.O_CREATE, 0o600))
	defer f.Close()
	n := testutil.Value(f.WriteAt([]byte(text), offset))
	l.touch("")
	return int64(n)
}

// longHole is more than the prefix that identifies a file.
const longHole = 5000

func TestExternalFollowerOfAWriterThatKeepsItsOffset(t *testing.T) {
	for _, ext := range []string{"", ".gz"} {
		runWithRotatingLog(t, "copytruncate"+ext, func(l *rotatingLog) {
			hole := int64(longHole)
			offset := l.writeAt(hole)
			l.follow()
			for rotation := range 5 {
				offset = l.writeAt(offset)
				l.copyTo(l.shift(ext))
				l.truncate()
				if rotation >= 2 { // two backups are kept
					testutil.Must(l.t, os.Remove(l.path+".3"+ext))
					l.rotations--
				}
				const note = "skipped %d NUL bytes in FILE.1%s; rotation with copytruncate can leave them"
				l.want = append(l.want, fmt.Sprintf(note, hole, ext))
				hole = offset
				offset = l.writeAt(offset)
				l.expect()
			}
		})
	}
}

func TestExternalFollowerOfAWriterThatReplacesItsLastLine(t *testing.T) {
	for name, offset := range map[string]int64{"text": 0, "after a hole": longHole} {
		runWithRotatingLog(t, name, func(l *rotatingLog) {
			offset += l.overwrite(offset, strings.Repeat(externalLines(0), 100))
			l.follow()
			for range 2 {
				l.overwrite(offset, "time=2000") // the start of a line that it will not keep
				l.expect()
				offset = l.writeAt(offset)
				l.expect()
			}
		})
	}
}

func TestFollowerNearTheEndCrossesRotations(t *testing.T) {
	for name, rotate := range map[string]func(*rotatingLog){
		"rename":       func(l *rotatingLog) { l.rename(".1") },
		"copytruncate": func(l *rotatingLog) { l.copyTo(".1"); l.truncate() },
	} {
		runWithRotatingLog(t, name, func(l *rotatingLog) {
			testutil.WriteFile(l.t, l.path, strings.Repeat(pythonInfo, largeFileSize/len(pythonInfo)))
			l.touch("")
			l.mayOmitSeq = true
			l.follow()
			l.write("")
			l.expect()
			l.write("")
			rotate(l)
			l.write("")
			l.expect()
		})
	}
}
