package verify

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	w1 = record.Identity{App: "etl", Worker: "w1", Run: "AAAAAAAAAA"}
	w2 = record.Identity{App: "etl", Worker: "w2", Run: "BBBBBBBBBB"}
)

const bufferSize = 256 << 10 // of layout.LineReader

func verify(t *testing.T, o Options, contents ...string) *Report {
	t.Helper()
	var paths []string
	dir := t.TempDir()
	for i, c := range contents {
		p := filepath.Join(dir, fmt.Sprintf("f%d", i+1))
		testutil.WriteFile(t, p, c)
		paths = append(paths, p)
	}
	r, err := CheckFiles(context.Background(), paths, o)
	testutil.Must(t, err)
	return r
}

// summarize summarizes a report: lost, dropped, duplicates, disorder, torn, other.
func summarize(r *Report) string {
	return fmt.Sprintf("lost %d dropped %d twice %d disorder %d torn %d other %d", r.Lost, r.Dropped, r.Duplicates, r.OutOfOrder, r.Torn, r.OtherLines)
}

func TestCheckFilesCountsEachKindOfFault(t *testing.T) {
	whole := lines(w1, 1, 5)
	nested := func(l *encode.Line) { l.Raw("request", []byte(`{"time":"x","b":{"c":1}}`)) }
	for _, c := range []struct {
		name  string
		o     Options
		files []string
		want  string
	}{
		{"whole", Options{}, []string{whole}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"nothing", Options{}, []string{""}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"two runs in turn", Options{}, []string{line(w1, 1, nil) + line(w2, 1, nil) + line(w1, 2, nil) + line(w2, 2, nil)}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"one record missing", Options{}, []string{lines(w1, 1, 3) + lines(w1, 5, 6)}, "lost 1 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"missing in one of two runs", Options{}, []string{lines(w1, 1, 3) + lines(w2, 1, 2) + lines(w1, 10, 11) + lines(w2, 3, 4)}, "lost 6 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"the beginning missing", Options{}, []string{lines(w1, 3, 5)}, "lost 2 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"the beginning missing, partial", Options{Partial: true}, []string{lines(w1, 3, 5) + lines(w1, 7, 7)}, "lost 1 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost in the middle", Options{}, []string{lines(w1, 1, 3) + lostText(1, w1, 1, 4, 4) + lines(w1, 5, 6)}, "lost 1 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost in the middle, among drops", Options{}, []string{lines(w1, 1, 3) + lostText(1, w1, 1, 4, 6) + droppedText(w1, 7, 2, 4, 5)}, "lost 1 dropped 2 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost at the end", Options{}, []string{whole + lostText(1, w1, 3, 6, 8)}, "lost 3 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost at the end, among drops", Options{}, []string{whole + lostText(1, w1, 2, 6, 8)}, "lost 2 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost at the end, in parts", Options{}, []string{lostText(1, w1, 2, 8, 9) + whole + lostText(2, w1, 2, 6, 7)}, "lost 4 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost at the end, and again", Options{}, []string{whole + lostText(1, w1, 2, 6, 7) + lostText(2, w1, 3, 6, 8)}, "lost 3 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost at the end, and in the middle", Options{}, []string{lines(w1, 1, 2) + lostText(1, w1, 2, 3, 4) + lines(w1, 5, 5) + lostText(2, w1, 1, 6, 6)}, "lost 3 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"all of a run told as lost", Options{}, []string{whole + lostText(1, w2, 4, 1, 4)}, "lost 4 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost of nobody", Options{}, []string{whole + lostText(1, record.Identity{}, 4, 1, 4) + lostText(2, w2, 4, 4, 1)}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told as lost by a user", Options{}, []string{whole + strings.Replace(lostText(1, w2, 4, 1, 4), `"logger":"logbraid"`, `"logger":"x"`, 1)}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"a line twice", Options{}, []string{whole + line(w1, 5, nil)}, "lost 0 dropped 0 twice 1 disorder 0 torn 0 other 0"},
		{"a batch twice", Options{}, []string{whole + lines(w1, 3, 7)}, "lost 0 dropped 0 twice 3 disorder 0 torn 0 other 0"},
		{"everything twice", Options{}, []string{whole + whole}, "lost 0 dropped 0 twice 5 disorder 0 torn 0 other 0"},
		{"a file given twice", Options{}, []string{whole, whole}, "lost 0 dropped 0 twice 5 disorder 0 torn 0 other 0"},
		{"two lines changed over", Options{}, []string{lines(w1, 1, 2) + line(w1, 4, nil) + line(w1, 3, nil) + line(w1, 5, nil)}, "lost 0 dropped 0 twice 0 disorder 1 torn 0 other 0"},
		{"a batch too late", Options{}, []string{lines(w1, 1, 3) + lines(w1, 7, 9) + lines(w1, 4, 6)}, "lost 0 dropped 0 twice 0 disorder 3 torn 0 other 0"},
		{"too late, some twice", Options{}, []string{lines(w1, 1, 3) + lines(w1, 7, 9) + lines(w1, 3, 10)}, "lost 0 dropped 0 twice 4 disorder 3 torn 0 other 0"},
		{"backwards", Options{}, []string{line(w1, 3, nil) + line(w1, 2, nil) + line(w1, 1, nil)}, "lost 0 dropped 0 twice 0 disorder 2 torn 0 other 0"},

		{"dropped and told", Options{}, []string{lines(w1, 1, 3) + droppedText(w1, 10, 6, 4, 9)}, "lost 0 dropped 6 twice 0 disorder 0 torn 0 other 0"},
		{"dropped and told without a range", Options{}, []string{lines(w1, 1, 3) + droppedText(w1, 10, 6, 0, 0)}, "lost 0 dropped 6 twice 0 disorder 0 torn 0 other 0"},
		{"dropped here and there", Options{}, []string{lines(w1, 1, 3) + line(w1, 5, nil) + line(w1, 7, nil) + droppedText(w1, 10, 4, 4, 9)}, "lost 0 dropped 4 twice 0 disorder 0 torn 0 other 0"},
		{"fewer told than missing", Options{}, []string{lines(w1, 1, 3) + droppedText(w1, 10, 5, 4, 9)}, "lost 1 dropped 5 twice 0 disorder 0 torn 0 other 0"},
		{"told of another place", Options{}, []string{lines(w1, 1, 3) + lines(w1, 6, 10) + droppedText(w1, 11, 2, 7, 8)}, "lost 2 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told by another run", Options{}, []string{lines(w1, 1, 3) + lines(w1, 6, 7) + droppedText(w2, 1, 2, 4, 5)}, "lost 2 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"told twice in turn", Options{}, []string{line(w1, 1, nil) + droppedText(w1, 4, 2, 2, 3) + droppedText(w1, 8, 3, 5, 7)}, "lost 0 dropped 5 twice 0 disorder 0 torn 0 other 0"},
		{"told before the drops", Options{}, []string{droppedText(w1, 1, 2, 3, 4) + line(w1, 2, nil) + line(w1, 5, nil)}, "lost 0 dropped 2 twice 0 disorder 0 torn 0 other 0"},
		{"told in a message only", Options{}, []string{lines(w1, 1, 3) + line(w1, 6, func(l *encode.Line) { l.Str("m", wire.MsgDropped); l.Int("count", 2) })},
			"lost 2 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"lost and told as lost", Options{}, []string{lines(w1, 1, 3) + line(w2, 1, func(l *encode.Line) {
			l.Start(time.Now(), record.Error, wire.OwnLogger, wire.MsgLost)
			l.Int("count", 2)
		}) + lines(w1, 6, 7)}, "lost 2 dropped 0 twice 0 disorder 0 torn 0 other 0"},

		{"last line cut", Options{}, []string{whole[:len(whole)-20]}, "lost 0 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"last newline cut", Options{}, []string{whole[:len(whole)-1]}, "lost 0 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"a line cut in the middle of the file", Options{}, []string{lines(w1, 1, 2) + line(w1, 3, nil)[:70] + "\n" + lines(w1, 4, 5)}, "lost 1 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"a line's beginning cut", Options{}, []string{lines(w1, 1, 2) + line(w1, 3, nil)[70:] + lines(w1, 4, 5)}, "lost 1 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"a line cut and another behind it", Options{}, []string{lines(w1, 1, 2) + line(w1, 3, nil)[:70] + lines(w1, 4, 5)}, "lost 2 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"a line in another", Options{}, []string{lines(w1, 1, 2) + line(w1, 3, nil)[:100] + line(w2, 1, nil) + line(w1, 3, nil)[100:] + lines(w1, 4, 5)},
			"lost 1 dropped 0 twice 0 disorder 0 torn 2 other 0"},
		{"an empty line", Options{}, []string{whole + "\n"}, "lost 0 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"zeros", Options{}, []string{whole + strings.Repeat("\x00", 5000) + line(w1, 6, nil)}, "lost 0 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"garbage", Options{}, []string{whole + "garbage\n"}, "lost 0 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"carriage return", Options{}, []string{strings.ReplaceAll(whole, "\n", "\r\n")}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"damage inside", Options{}, []string{strings.Replace(whole, `"n":3`, `"n":?`, 1)}, "lost 1 dropped 0 twice 0 disorder 0 torn 1 other 0"},
		{"a head that is not ours", Options{}, []string{strings.Replace(whole, `"info"`, `"INFO"`, 1)}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"seq 0", Options{}, []string{strings.Replace(lines(w1, 1, 1), `"seq":1}`, `"seq":0}`, 1)}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 1"},
		{"a record inside a record", Options{}, []string{line(w1, 1, nested) + line(w1, 2, nested)}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"others' JSON", Options{}, []string{whole + `{"msg":"hi"}` + "\n"}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 1"},

		{"rotated, any order", Options{}, []string{lines(w1, 8, 9) + lines(w2, 1, 5), lines(w1, 1, 4), lines(w1, 5, 7)}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"a generation missing", Options{}, []string{lines(w1, 8, 9), lines(w1, 1, 4)}, "lost 3 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"a line in two generations", Options{}, []string{lines(w1, 4, 9), lines(w1, 1, 4)}, "lost 0 dropped 0 twice 1 disorder 0 torn 0 other 0"},
		{"generations that interleave", Options{}, []string{lines(w1, 1, 3) + lines(w1, 7, 9), lines(w1, 4, 6)}, "lost 0 dropped 0 twice 0 disorder 1 torn 0 other 0"},
		{"compressed", Options{}, []string{testutil.Gzip(lines(w1, 1, 4)), zst(lines(w1, 5, 7)), lines(w1, 8, 9)}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"compressed in parts", Options{}, []string{testutil.Gzip(lines(w1, 1, 4)) + testutil.Gzip(lines(w1, 5, 6)), zst(lines(w1, 7, 8)) + zst(lines(w1, 9, 9))}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
		{"compressed, cut", Options{}, []string{testutil.Gzip(lines(w1, 1, 3000))[:500]}, "torn 1"},
		{"compressed, cut, zstd", Options{}, []string{zst(lines(w1, 1, 3000))[:500]}, "torn 1"},
		{"compressed empty", Options{}, []string{testutil.Gzip(""), zst("")}, "lost 0 dropped 0 twice 0 disorder 0 torn 0 other 0"},
	} {
		r := verify(t, c.o, c.files...)
		if got := summarize(r); !strings.Contains(got, c.want) {
			t.Errorf("%s\n got %s\nwant %s\n%+v", c.name, got, c.want, r)
		}
		if bad := r.Records == 0 || !strings.HasPrefix(c.want, "lost 0") || !strings.Contains(c.want, "twice 0 disorder 0 torn 0"); r.OK == bad {
			t.Errorf("%s: ok %v", c.name, r.OK)
		}
		if r.Missing != r.Lost+r.Dropped {
			t.Errorf("%s: %d missing", c.name, r.Missing)
		}
	}
}

func TestReport(t *testing.T) {
	odd := record.Identity{App: "etl", Worker: "w\x1b[2J 3", Run: "CCCCCCCCCC"}
	r := verify(t, Options{},
		lines(w1, 1, 3)+droppedText(w1, 10, 6, 4, 9)+lines(w1, 12, 12)+"torn\n",
		lines(odd, 1, 1)+lines(odd, 3, 3)+lines(odd, 6, 7)+lines(odd, 9, 9)+lines(odd, 11, 11)+lines(odd, 11, 11)+"x")
	var table bytes.Buffer
	testutil.Must(t, r.WriteTable(&table))
	got := table.String()
	for _, f := range r.Files {
		got = strings.ReplaceAll(got, quoteName(f.Name), filepath.Base(f.Name))
	}
	const want = `APP  WORKER        RUN         FIRST  LAST  LINES  DROPPED  LOST  TWICE  DISORDER  GAPS         FINDINGS
etl  "w\x1b[2J 3"  CCCCCCCCCC  1      11    7      0        5     1      0         2,4-5,8,...  corrupt,lost
etl  w1            AAAAAAAAAA  1      12    5      6        1     0      0         4-9,11       lost,dropped
f1:6: torn: not a JSON object
f2:8: torn: no newline at the end
12 records, 14 lines: NOT whole: 6 lost, 1 twice, 0 out of order, 2 torn; 6 dropped (reported by the publisher)
incomplete: 6 records lost; 6 records dropped by workers; 3 lines torn, duplicated or out of order
`
	if got != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
	b, err := json.Marshal(r)
	testutil.Must(t, err)
	var back struct {
		Report
		Runs []RunReport `json:"runs"`
	}
	rest := *r
	rest.Runs = Rows{}
	if err := json.Unmarshal(b, &back); err != nil || fmt.Sprint(back.Report, back.Runs) != fmt.Sprint(rest, rowsOf(r)) {
		t.Errorf("%v: %s", err, b)
	}
	for _, want := range []string{`"ok":false`, `"lost":6`, `"gaps":[{"first":4,"last":9},{"first":11,"last":11}]`, `"line":6,"what":"not a JSON object"`} {
		if !bytes.Contains(b, []byte(want)) {
			t.Errorf("no %s in %s", want, b)
		}
	}
	whole := verify(t, Options{}, lines(w1, 1, 3))
	if got := whole.summary(); got != "3 records, 3 lines: whole, in order, each once" {
		t.Error(got)
	}
}

func TestCheckFilesReadsStdinAndRejectsBadPaths(t *testing.T) {
	p := filepath.Join(t.TempDir(), "f")
	testutil.WriteFile(t, p, lines(w1, 1, 5))
	for _, in := range []string{lines(w1, 6, 9), testutil.Gzip(lines(w1, 6, 9)), zst(lines(w1, 6, 9))} {
		r, err := CheckFiles(t.Context(), []string{p, "-"}, Options{Stdin: strings.NewReader(in)})
		if err != nil || !r.OK || r.Records != 9 {
			t.Errorf("%v %+v", err, r)
		}
	}
	for _, paths := range [][]string{{p, p + "x"}, {filepath.Dir(p)}} {
		if r, err := CheckFiles(t.Context(), paths, Options{}); err == nil || !strings.Contains(err.Error(), paths[len(paths)-1]) {
			t.Errorf("%v: %v %+v", paths, err, r)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := CheckFiles(ctx, []string{p}, Options{}); err == nil {
		t.Error("a cancelled context")
	}
}

// TestLongLines checks lines around and far above the size of the read buffer, and a line break at random offsets.
func TestLongLines(t *testing.T) {
	for _, n := range []int{bufferSize - 300, bufferSize - 1, bufferSize, bufferSize + 1, 3*bufferSize + 5, 17 << 20} {
		for shift := range 3 {
			long := line(w1, 2, func(l *encode.Line) { l.Str("x", "") })
			long = strings.Replace(long, `"x":""`, `"x":"`+strings.Repeat("x", n+shift)+`"`, 1)
			r := verify(t, Options{}, line(w1, 1, nil)+long+lines(w1, 3, 5))
			if !r.OK || r.Records != 5 {
				t.Errorf("%d: %s", n+shift, summarize(r))
			}
		}
	}
	endless := lines(w1, 1, 2) + strings.Repeat("x", layout.MaxLineLen+bufferSize) + "\n" + lines(w1, 3, 4)
	if r := verify(t, Options{}, endless); r.Torn != 1 || r.Lost != 0 || r.Records != 4 || r.TornLines[0].Line != 3 {
		t.Errorf("%s %+v", summarize(r), r.TornLines)
	}
	if r := verify(t, Options{}, endless[:layout.MaxLineLen+1000]); r.Torn != 1 || r.Records != 2 {
		t.Errorf("%s %+v", summarize(r), r.TornLines)
	}
	all := lines(w1, 1, 20000)
	for range 20 {
		at := rand.IntN(len(all) - len(line(w1, 20000, nil))) // not in the last line, since nothing would show that it is missing
		r := verify(t, Options{}, all[:at]+"\n"+all[at:])
		if r.Torn < 1 || r.Torn > 2 || r.Lost != r.Torn-1 || r.Duplicates+r.OutOfOrder > 0 || r.Lines != 20001 {
			t.Errorf("at %d: %s", at, summarize(r))
		}
	}
}

// TestReportMatchesModel generates logs with random faults, and compares the report with a model that stores every seq.
func TestReportMatchesModel(t *testing.T) {
	for seed := range uint64(200) {
		rnd := rand.New(rand.NewPCG(seed, 1))
		var files []string
		var seqs [][]uint64
		for range 1 + rnd.IntN(4) {
			var b strings.Builder
			var in []uint64
			at := uint64(1 + rnd.IntN(30))
			for range rnd.IntN(60) {
				b.WriteString(line(w1, at, nil))
				in = append(in, at)
				switch rnd.IntN(12) {
				case 0:
					at += uint64(rnd.IntN(20))
				case 1:
					at -= uint64(rnd.IntN(int(min(at, 20))))
				default:
					at++
				}
			}
			files = append(files, b.String())
			seqs = append(seqs, in)
		}
		seen := map[uint64]bool{} // true if some file has it in order
		var twice, disorder, top uint64
		for _, in := range seqs {
			var last uint64
			for _, seq := range in {
				inOrder, again := seen[seq]
				if again {
					twice++
				}
				seen[seq] = inOrder || seq > last
				last = max(last, seq)
			}
			top = max(top, last)
		}
		for _, inOrder := range seen {
			if !inOrder {
				disorder++
			}
		}
		r := verify(t, Options{}, files...)
		if twice == 0 {
			disorder += filesOverlap(seqs)
		}
		want := fmt.Sprintf("lost %d dropped 0 twice %d disorder %d torn 0 other 0", top-uint64(len(seen)), twice, disorder)
		if got := summarize(r); got != want {
			t.Errorf("seed %d\n got %s\nwant %s\n%v", seed, got, want, seqs)
		}
	}
}

func filesOverlap(seqs [][]uint64) (n uint64) {
	seqs = slices.DeleteFunc(slices.Clone(seqs), func(s []uint64) bool { return len(s) == 0 })
	slices.SortFunc(seqs, func(a, b []uint64) int { return int(slices.Min(a)) - int(slices.Min(b)) })
	var end uint64
	for i, s := range seqs {
		if i > 0 && slices.Min(s) < end {
			n++
		}
		end = max(end, slices.Max(s))
	}
	return n
}

// The losses of four forged runs add up to 2^64. The total must not wrap around to zero.
func TestSumsDoNotOverflow(t *testing.T) {
	var b strings.Builder
	for i := range 5 {
		b.WriteString(line(record.Identity{App: "etl", Worker: "w", Run: fmt.Sprintf("RUN%07d", i)}, 1<<62+1, nil))
	}
	forged := b.String()
	for n := 1; n <= 5; n++ {
		r := verify(t, Options{}, strings.Join(strings.SplitAfter(forged, "\n")[:n], ""))
		if r.OK || r.Lost < 1<<62 || !strings.Contains(r.summary(), "NOT whole") {
			t.Errorf("%d runs: %s", n, r.summary())
		}
	}
	// A drop that is reported twice explains each gap only once.
	if r := verify(t, Options{}, line(w1, 1, nil)+droppedText(w1, 4, 2, 2, 3)+droppedText(w1, 5, 2, 2, 3)+line(w1, 7, nil)); r.Dropped != 2 || r.Lost != 1 {
		t.Error(summarize(r))
	}
}

// A reported loss after a run's last line is listed, and so is a run that has no lines at all.
func TestLossAfterLastLineIsReported(t *testing.T) {
	r := verify(t, Options{}, lines(w1, 1, 5)+lostText(1, w1, 2, 6, 8)+lostText(2, w2, 4, 1, 4))
	if r.OK || r.Lost != 6 || r.Missing != 6 || r.Runs.Len() != 3 {
		t.Fatalf("%+v", r)
	}
	some, all := rowsOf(r)[0], rowsOf(r)[1]
	if some.Run != w1.Run || some.Last != 5 || some.Count != 5 || some.LostAtEnd != 2 || !slices.Equal(some.Gaps, []Range{{6, 8}}) {
		t.Errorf("%+v", some)
	}
	if all.Run != w2.Run || all.App != w2.App || all.Worker != w2.Worker || all.First != 0 || all.Count != 0 || all.LostAtEnd != 4 || !slices.Equal(all.Gaps, []Range{{1, 4}}) {
		t.Errorf("%+v", all)
	}
}

// A text file has no runs or seqs. Its format is checked, and the verdict names what to verify instead.
func TestTextFilesGetOnlyFormatCheck(t *testing.T) {
	var text []byte
	for _, l := range []string{line(w1, 1, nil), line(w1, 2, func(l *encode.Line) { l.Stack("Traceback:\n\tat f\n\n") }), `{"msg":"no time"}`, "garbage"} {
		text = record.AppendText(text, []byte(l), record.TextOptions{Stack: true})
	}
	r := verify(t, Options{}, string(text))
	if r.OK || r.Torn != 0 || r.TextLines != uint64(bytes.Count(text, []byte("\n"))) || !strings.Contains(r.summary(), "verify the JSON files") {
		t.Errorf("%s: %s\n%s", summarize(r), r.summary(), text)
	}
	if r := verify(t, Options{}, string(text), lines(w1, 1, 3)); !r.OK || r.TextLines == 0 {
		t.Errorf("beside a JSON file: %s", r.summary())
	}
	for _, torn := range []string{string(text[:len(text)-5]), string(text) + "\x00\x00\x00\n", "    a stack of nothing\n" + string(text), string(text[40:])} {
		if r := verify(t, Options{}, torn); r.OK || r.Torn != 1 {
			t.Errorf("%s: %q", summarize(r), torn)
		}
	}
}

// Records that a filter leaves out are not reported as lost.
func TestFilteredFilesAreRecognized(t *testing.T) {
	var some string
	for seq := uint64(7); seq < 3000; seq += 7 {
		some += line(w1, seq, nil)
	}
	for want, log := range map[string]string{
		"only some of the records":            some,
		"NOT whole: 100 lost":                 lines(w1, 1, 3000) + lines(w1, 3101, 3200),
		"NOT whole: 4 lost":                   lines(w1, 1, 30) + lines(w1, 33, 35) + lines(w1, 38, 40),
		"nothing to verify":                   "",
		"5 records, 5 lines: whole, in order": lines(w1, 1, 5),
	} {
		r := verify(t, Options{}, log)
		if got := r.summary(); !strings.Contains(got, want) || r.OK != (r.Lost == 0 && log != "") {
			t.Errorf("%s, want %s", got, want)
		}
		if r := verify(t, Options{Filtered: true}, log); r.OK != (log != "") || r.Missing > 0 || strings.Contains(r.summary(), "whole") {
			t.Errorf("filtered: %s", r.summary())
		}
	}
	if r := verify(t, Options{Filtered: true}, some+line(w1, 14, nil)); r.OK || r.Duplicates != 1 {
		t.Errorf("filtered, with a record twice: %s", r.summary())
	}
}

// Memory does not grow with the number of gaps. Beyond a limit their positions are forgotten, but not their count.
func TestGapCountsSurviveMemoryLimit(t *testing.T) {
	var with, without [2]runState
	for i := range with {
		for seq := uint64(1); seq <= 20000; seq++ {
			if seq%10 == 3 || seq > 5000 && seq < 5500 {
				continue
			}
			file := int(seq / 7000)
			with[i].add(file, seq)
			without[i].add(file, seq)
			if i == 1 && seq%100 == 0 && seq != 5500 { // add a duplicate for every hundredth seq
				with[i].add(file, seq-50)
				without[i].add(file, seq-50)
			}
			if seq%1000 == 0 {
				with[i].shrink()
			}
		}
		got, want := with[i].report(Options{}, make([]source, 100)), without[i].report(Options{}, make([]source, 100))
		if len(with[i].segments)*5 > len(without[i].segments) {
			t.Errorf("%d pieces of %d are left", len(with[i].segments), len(without[i].segments))
		}
		if got.Missing != want.Missing || got.Lost != want.Lost || got.Duplicates+got.OutOfOrder != want.Duplicates+want.OutOfOrder || got.Last != want.Last {
			t.Errorf("\n got %+v\nwant %+v", got, want)
		}
	}
}
