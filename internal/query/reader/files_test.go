package reader

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func open(t *testing.T, paths ...string) *Log {
	t.Helper()
	log, err := Open(paths...)
	testutil.Must(t, err)
	return log
}

// newLog returns an empty log in a directory that has a state directory.
func newLog(t *testing.T) *liveLog {
	l := &liveLog{t: t, path: filepath.Join(t.TempDir(), "app.jsonl"), onRecord: func() {}}
	testutil.Must(l.t, os.Mkdir(layout.StatePath(l.dir()), 0o700))
	l.write()
	return l
}

func (l *liveLog) dir() string { return filepath.Dir(l.path) }

// wantRead checks the records that a request finds, and returns the notes.
func wantRead(t *testing.T, log *Log, req Request, want ...int) (notes string) {
	t.Helper()
	var got []int
	err := log.Read(t.Context(), req, func(f Result) error {
		notes += f.Notice
		return collectNumbers(&got)(f)
	})
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("%+v: %v, %q, %v; want %v", req, got, notes, err, want)
	}
	return notes
}

func TestReformattedLogIsRead(t *testing.T) {
	sorted := func(text string) (out string) {
		for l := range strings.Lines(text) {
			var keys map[string]json.RawMessage
			_ = json.Unmarshal([]byte(l), &keys)
			again, _ := json.Marshal(keys)
			out += string(again) + "\n"
		}
		return out
	}
	text := line("w1", 1, record.Info, "a") + line("w2", 2, record.Warn, "b") + line("w1", 3, record.Warn, "c")
	for name, text := range map[string]string{
		"CRLF":         strings.ReplaceAll(text, "\n", "\r\n"),
		"BOM":          "\ufeff" + text,
		"sorted keys":  sorted(text),
		"spaces":       strings.NewReplacer(`":`, `": `, `,"`, `, "`).Replace(text),
		"other zone":   strings.NewReplacer("T12", "T13", ".000000000Z", "+01:00").Replace(text),
		"strftime":     strings.ReplaceAll(text, "000Z", "+0000"),
		"blank lines":  strings.ReplaceAll(text, "\n", "\n\n"),
		"last newline": strings.TrimSpace(text),
	} {
		t.Run(name, func(t *testing.T) {
			l := newLog(t)
			testutil.AppendFile(l.t, l.path, text)
			log := open(t, l.dir())
			wantRead(t, log, Request{}, 1, 2, 3)
			wantRead(t, log, Request{Selection: Selection{Last: 2}}, 2, 3)
			wantRead(t, log, Request{Selection: Selection{Filter: filter.Filter{Until: noon.Add(2 * time.Second)}}}, 1)
			wantRead(t, log, Request{Selection: Selection{Filter: filter.Filter{Filter: record.Filter{Level: record.Warn, Workers: []string{"w1"}}}}}, 3)
		})
	}
}

func TestSkippedLinesAreCounted(t *testing.T) {
	l := newLog(t)
	l.write(1)
	testutil.Must(l.t, os.Truncate(l.path, layout.MaxLineLen+1<<20))
	torn := numberedLines(100, 9)[:120]
	testutil.AppendFile(l.t, l.path, "\ntext\n{}\n"+torn+numberedLines(1, 8, 2)+torn)
	notes := wantRead(t, open(t, l.path), Request{}, 1, 2, notice, notice)
	if !strings.Contains(notes, "4 lines skipped: not a JSON record") || !strings.Contains(notes, "1 line skipped: longer than") {
		t.Error(notes)
	}
}

func TestLogrotateFilesAreReadInOrder(t *testing.T) {
	for _, suffixes := range [][]string{{".3", ".2", ".1"}, {"-20261130", "-20261201", "-20261209"}, {".1798191350", ".1798277750", ".1798364150"}} {
		l := newLog(t)
		for i, suffix := range append(suffixes, "", ".bak") {
			testutil.AppendFile(l.t, l.path+suffix, numberedLines(1, i+1))
		}
		l.gzipFile(l.path + suffixes[0])
		wantRead(t, open(t, l.dir()), Request{}, 1, 2, 3, 4)
		wantRead(t, open(t, l.dir()), Request{Selection: Selection{Last: 3}}, 2, 3, 4)
	}
}

func TestFollowLogrotate(t *testing.T) {
	needs.Unix(t, "act as logrotate does")
	for _, copytruncate := range []bool{false, true} {
		withLog(t, func(l *liveLog) {
			rotate := func() {
				for n := 9; n > 0; n-- {
					_ = os.Rename(fmt.Sprint(l.path, ".", n, ".gz"), fmt.Sprint(l.path, ".", n+1, ".gz"))
				}
				if text, _ := os.ReadFile(l.path); copytruncate {
					testutil.AppendFile(l.t, l.path+".1", string(text))
					testutil.Must(l.t, os.Truncate(l.path, 0))
				} else {
					testutil.Must(l.t, os.Rename(l.path, l.path+".1"))
				}
				l.gzipFile(l.path + ".1")
			}
			l.write(1)
			rotate()
			l.write(2, 3)
			l.follow(Request{Selection: Selection{Last: 1}})
			l.want(3)
			for n := 4; n <= 6; n++ {
				l.write(n)
				rotate()
			}
			l.want(4, 5, 6)
			l.write(7)
			l.want(7)
		})
	}
}

func TestReadsFileCompressedAfterDirectoryScan(t *testing.T) {
	l := newLog(t)
	for n := 1; n <= 3; n++ {
		l.write(n)
		l.rotate(n)
	}
	var got []int
	testutil.Must(l.t, open(t, l.path).Read(t.Context(), Request{Selection: Selection{Last: 3}}, func(f Result) error {
		if len(got) == 0 {
			l.compress(2)
		}
		return collectNumbers(&got)(f)
	}))
	if !slices.Equal(got, []int{1, 2, 3}) {
		t.Error(got)
	}
}

// A backtest logs simulated times, and occasionally an error with the real time.
func TestSinceFindsRecordsAmongBackdatedOnes(t *testing.T) {
	l := newLog(t)
	for n := 1; n <= 6; n++ {
		l.write(n, 1000+n, 10+n)
		l.rotate(n)
	}
	log := open(t, l.path)
	wantRead(t, log, Request{Selection: Selection{Filter: filter.Filter{Since: noon.Add(time.Minute)}}}, upTo(1001, 1006)...)
	var got []int
	testutil.Must(l.t, log.Around(t.Context(), Ref{Time: noon.Add(1001 * time.Second), Run: "RUN0000w1001", Seq: 1001}, 1, collectNumbers(&got)))
	if !slices.Equal(got, []int{1001}) {
		t.Errorf("around: %v", got)
	}
}

// Whatever happens to the writer, the time index hides no requested record.
func TestTimeIndexChangesNoAnswer(t *testing.T) {
	for seed := range uint64(25) {
		r := rand.New(rand.NewPCG(seed, 1))
		l := newLog(t)
		index := timeindex.NewWriter(l.dir(), "app.jsonl")
		at := layout.Cursor{Generation: 1}
		var all []int
		for n := 100; n < 140; n++ {
			number := n + 800*(r.IntN(10)/9)
			text := numberedLines(1, number)
			testutil.AppendFile(l.t, l.path, text)
			index.Observe(at, []byte(text))
			if r.IntN(3) == 0 {
				index.Flush()
			}
			if r.IntN(8) == 0 { // killed
				index = timeindex.NewWriter(l.dir(), "app.jsonl")
			}
			if r.IntN(8) == 0 { // rolled back
				testutil.Must(l.t, os.Truncate(l.path, at.Offset))
				continue
			}
			all = append(all, number)
			at.Offset += int64(len(text))
			if r.IntN(6) == 0 {
				if l.rotate(int(at.Generation)); r.IntN(2) == 0 {
					l.compress(int(at.Generation))
				}
				at = layout.Cursor{Generation: at.Generation + 1}
			}
		}
		since := 100 + r.IntN(50)
		want := slices.DeleteFunc(all, func(n int) bool { return n < since })
		req := Request{Selection: Selection{Filter: filter.Filter{Since: noon.Add(time.Duration(since) * time.Second)}}}
		wantRead(t, open(t, l.dir()), req, want...)
	}
}

// An invalid line is reported if its zone is read, which shows whether the zone was skipped.
func TestTimeIndexSkipsZones(t *testing.T) {
	l := newLog(t)
	index := timeindex.NewWriter(l.dir(), "app.jsonl")
	for n := 1; n <= 3; n++ {
		text := numberedLines(1, n) + "text\n"
		testutil.AppendFile(l.t, l.path, text)
		index.Observe(layout.Cursor{Generation: uint64(n)}, []byte(text))
		l.rotate(n)
	}
	index.Flush()
	l.compress(1)
	l.write(100)
	req := Request{Selection: Selection{Filter: filter.Filter{Since: noon.Add(time.Minute)}}}
	wantRead(t, open(t, l.dir()), req, 100)
	testutil.WriteFile(l.t, l.name(2), numberedLines(1, 2, 99))
	wantRead(t, open(t, l.dir()), req, 99, 100)
}

func TestIndexSkipsZonesBelowLevel(t *testing.T) {
	l := newLog(t)
	index := timeindex.NewWriter(l.dir(), "app.jsonl")
	for n, level := range []record.Level{record.Info, record.Warn, record.Debug, record.Fatal} {
		text := line("w1", 2*n+1, level, "") + line("w1", 2*n+2, record.Info, "")
		testutil.AppendFile(l.t, l.path, text)
		index.Observe(layout.Cursor{Generation: uint64(n + 1)}, []byte(text))
		l.rotate(n + 1)
	}
	index.Flush()
	l.write(100)
	wantRead(t, open(t, l.dir()), Request{ReadOptions: ReadOptions{SkipZonesBelowLevel: record.Warn}}, 3, 4, 7, 8, 100)
}
