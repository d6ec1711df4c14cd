package reader

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// rareLine returns a line that a search for literal bytes would get wrong.
func rareLine(r *rand.Rand, n int) string {
	text := line(testutil.OneOf(r, "w1", "w2", "rare"), n, testutil.OneOf(r, record.Debug, record.Info, record.Warn, record.Error, record.Fatal), "MSG")
	msg := testutil.OneOf(r, `refused`, `REFUSED`, `\u0072efused`, `re\nfused`, `Ärger`, `\u00c4rger`, `a\/b`, `a/b`, `say \"no\"`, `x`, `1717`,
		`ERROR:etl.load:refused`)
	if r.IntN(300) == 0 {
		msg = strings.Repeat("long ", 60_000) + msg
	}
	field := testutil.OneOf(r, `"x":`, `"x":`, `"x" : `, `"\u0078":`, `"y":`, `"a\/b":`) + testutil.OneOf(r, `1717`, `1717.0`, `1.717e3`, `17170E-1`, `171.7e+1`, `"1717"`,
		`17171`, `-1717`, `0.25`, `25e-2`, `0`, `-0.0`, `1e30`, `1000000000000000000000000000000`, `[1, 1717]`, `{"x":1717}`, `{"k": 1}`,
		`true`, `"True"`, `null`, `"a\/b"`, `"250ms"`, `"2027-03-10 12:00"`, `"\u0031717"`, `""`, `"1.717e3"`, `"2.5e-1"`, `[0,-1.717E3]`,
		`"1717e0af"`)
	text = strings.Replace(text, `"MSG"`, `"`+msg+`",`+field, 1)
	edits := [][2]string{{`"fatal"`, `"CRITICAL"`}, {`"warn"`, `"W"`}, {`"level":"info",`, ""}, {`T12`, ` 12`}, {`000000Z`, `0+01:00`}, {"}\n", "}\r\n"},
		{`{"time"`, "\ufeff{\"time\""}, {`"app":"etl",`, ""}, {`"msg"`, `"said"`}, {"etl.load", "db.sql"}, {"}\n", "}\n\n"}, {`{"time"`, `text {"time"`}}
	switch i := r.IntN(3 * len(edits)); {
	case i < len(edits):
		return strings.Replace(text, edits[i][0], edits[i][1], 1)
	case i == len(edits):
		return text[:r.IntN(len(text)-2)] + testutil.OneOf(r, "", "\n")
	}
	return text
}

func randomLog(r *rand.Rand, size, rareOneIn int) []byte {
	var text []byte
	for n := 1; len(text) < size; n++ {
		if r.IntN(rareOneIn) == 0 {
			text = append(text, rareLine(r, n)...)
		} else {
			text = append(text, line("w1", n, record.Info, "row loaded"+strings.Repeat(".", r.IntN(400)))...)
		}
	}
	return append(text, line("w1", 1<<20, record.Info, "the last")...)
}

var searches = []filter.Spec{
	{}, {Grep: []string{"refused"}}, {Grep: []string{"(?i)refused|ärger"}}, {Grep: []string{"Ärger"}}, {Grep: []string{`a/b`}}, {Grep: []string{`say "no"`}}, {Grep: []string{`FATAL`}}, {Grep: []string{`21T1[12]:.*rare`}},
	{Grep: []string{`INFO .*rare`}}, {Text: "REFUSED"}, {Level: "warn"}, {Level: "fatal", Grep: []string{"x"}}, {Workers: []string{"ra*", "w2"}}, {Loggers: []string{"*.sql"}},
	{Workers: []string{"!w1"}}, {Run: "RUN0000rare"}, {Where: []string{"x=1717"}}, {Where: []string{"x=01717"}}, {Where: []string{"x=-1717"}},
	{Where: []string{"x=0.25"}}, {Where: []string{"x=0"}}, {Where: []string{"x=1e30"}}, {Where: []string{"x=True"}}, {Where: []string{"x=null"}},
	{Where: []string{"x=a/b"}}, {Where: []string{"a/b!=1"}}, {Where: []string{"x>1000"}}, {Where: []string{"x.x=1717"}}, {Where: []string{`x={"k":1}`}},
	{Where: []string{"msg="}}, {Where: []string{"x="}}, {Where: []string{"level=debug"}}, {Where: []string{"n=17"}},
	{Filters: []string{"x=1717,0 or refused"}}, {Filters: []string{"level>=error or (x=a/* and not x)"}}, {Filters: []string{"not (loaded or y=0)"}},
	{Filters: []string{"x=250ms"}}, {Filters: []string{"number(x)=0.25"}}, {Filters: []string{`x~^17 level!=info`}}, {Filters: []string{"y>0 or ärger"}},
	{Grep: []string{"refused", "x"}}, {Where: []string{"msg=refused"}}, {Filters: []string{"msg!=refused x>0"}},
	{Filters: []string{"x=2027-03-10T12:00"}}, {Filters: []string{"x<2027-03-10T12:30"}},
	{Filters: []string{"z=r*"}, Extract: []string{`(?<z>r.f)`}},
}

// readLineByLine is the reference implementation: it evaluates a request one line at a time.
func readLineByLine(text []byte, req Request) (shown, warnings []string) {
	s := emit.New(req, source.Sink{Skipped: new(source.SkipCounts), Show: func(f Result) error { shown = append(shown, describe(f)); return nil }})
	for stored := range bytes.Lines(text) {
		if line, _ := new(logfile.Canonicalizer).Canonicalize(layout.TrimLine(stored[:len(stored)-1])); line != nil {
			_ = s.ProcessLine(line) // show does not fail
		}
	}
	return shown, filter.Warnings(s.Matcher)
}

func describe(f Result) string { return fmt.Sprint(f.Match, f.AfterGap, string(f.Line)) }

func sameAsLineByLine(t *testing.T, path string, text []byte, req Request) (notes, wantNotes []string) {
	t.Helper()
	var got []string
	err := open(t, path).walk(t.Context(), req, source.Sink{Skipped: new(source.SkipCounts), Show: func(f Result) error {
		if f.Notice != "" {
			notes = append(notes, f.Notice)
		} else {
			got = append(got, describe(f))
		}
		return nil
	}})
	want, wantNotes := readLineByLine(text, req)
	if req.Last > 0 {
		want = want[max(0, len(want)-req.Last):]
	}
	for i := range max(len(got), len(want)) {
		if err != nil || i == len(got) || i == len(want) || got[i] != want[i] {
			t.Fatalf("%+v: %v; %d records, want %d; they differ at\n%.300q\n%.300q", req, err, len(got), len(want), got[i:min(i+1, len(got))], want[i:min(i+1, len(want))])
		}
	}
	return notes, wantNotes
}

// The log is large enough for a parallel search, and its rare lines fall on the boundaries of blocks and tasks.
func TestBlockScanEqualsLineByLine(t *testing.T) {
	long.Costly(t)
	for seed := range uint64(long.Or(1, 20)) {
		r := rand.New(rand.NewPCG(seed, 44))
		text, l := randomLog(r, 7*taskSize/2, 12), newLog(t)
		compressed := l.path + ".1.zst.jsonl"
		z, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest))
		testutil.Must(l.t, errors.Join(os.WriteFile(l.path, text, 0o600), os.WriteFile(compressed, z.EncodeAll(text, nil), 0o600)))
		for i, spec := range searches {
			f, err := spec.Parse(time.Now())
			testutil.Must(l.t, err)
			if notes, want := sameAsLineByLine(t, l.path, text, Request{Selection: Selection{Filter: f}}); !slices.Equal(notes, want) {
				t.Errorf("%+v: notes %q, want %q", spec, notes, want)
			}
			switch (i + int(seed)) % 4 {
			case 0:
				sameAsLineByLine(t, compressed, text, Request{Selection: Selection{Filter: f}})
			case 1:
				sameAsLineByLine(t, l.path, text, Request{Selection: Selection{Filter: f, ContextRecords: 1 + r.IntN(3)}})
			case 2:
				sameAsLineByLine(t, l.path, text, Request{Selection: Selection{Filter: f, Last: 1 + r.IntN(200)}})
			case 3:
				sameAsLineByLine(t, l.path, text, Request{Selection: Selection{Filter: f}, ReadOptions: ReadOptions{Committed: true}})
			}
		}
	}
}

func TestDamageIsReportedWithoutSearchMatch(t *testing.T) {
	l, filler := newLog(t), strings.Repeat(numberedLines(1000, 1), 1200)
	torn := line("w1", 2, record.Info, "connection refused")
	for _, damaged := range []string{torn[:90] + "\n", torn[:70] + torn, "\x00\x00\n", torn[:len(torn)-2] + "\n", torn[20:]} {
		testutil.AppendFile(l.t, l.path, filler+damaged)
	}
	f := filter.Filter{Grep: regexp.MustCompile("refused")}
	if notes := wantRead(t, open(t, l.path), Request{Selection: Selection{Filter: f}}, notice); !strings.HasPrefix(notes, "5 lines skipped") {
		t.Error(notes)
	}
}

func TestCallbackErrorEndsSearch(t *testing.T) {
	l := newLog(t)
	testutil.AppendFile(l.t, l.path, strings.Repeat(numberedLines(1000, 1), 10_000))
	for _, req := range []Request{{}, {Selection: Selection{ContextRecords: 1}}, {ReadOptions: ReadOptions{Committed: true}}} {
		for _, last := range []int{1, 2000} {
			shown := 0
			err := open(t, l.path).Read(t.Context(), req, func(Result) error {
				shown++
				if shown == last {
					return io.EOF // must not be mistaken for the end of the file
				}
				return nil
			})
			if err != io.EOF || shown != last {
				t.Errorf("%+v: %v after %d records, want %d", req, err, shown, last)
			}
		}
	}
}

func TestMissingFieldHintSearchesWholeLog(t *testing.T) {
	l, early := newLog(t), numberedLines(1, 1)
	late := strings.Replace(early, `"n":1`, `"user_id":1`, 1)
	testutil.AppendFile(l.t, l.path, strings.Repeat(early, 101_000)+strings.Repeat(late, 200)+strings.Replace(early, `"n":1`, `"once":1`, 1))
	notes, err := open(t, l.path).ResolveHints(t.Context(), filter.NewHints(filter.Filter{}, "once", "userid"))
	if err != nil || len(notes) != 1 || !strings.Contains(notes[0], `did you mean "user_id"?`) {
		t.Errorf("%q, %v", notes, err)
	}
}

func FuzzBlockScan(f *testing.F) {
	r := rand.New(rand.NewPCG(4, 4))
	for _, spec := range searches {
		f.Add(rareLine(r, 1)+rareLine(r, 2), strings.Join(spec.Grep, ""), strings.Join(spec.Where, ""), strings.Join(spec.Filters, ""))
	}
	path := filepath.Join(f.TempDir(), "app.jsonl")
	filler := line("w0", 1, record.Info, strings.Repeat("-", 1000))
	common := strings.Repeat(filler, chunkSize/len(filler)+1) // the scanner plans its search from the first block
	f.Fuzz(func(t *testing.T, lines, grep, where, expression string) {
		filled, err := filter.SpecFromURL(url.Values{"grep": {grep}, "where": {where}, "filter": {expression}}).Parse(noon)
		for line := range strings.SplitSeq(lines, "\n") {
			if bad := jsonline.Validate([]byte(line)); err != nil || bad != nil && strings.Contains(bad.Error(), "twice") { // no record has a key twice
				return
			}
		}
		text := common + lines + "\n"
		testutil.WriteFile(t, path, text)
		sameAsLineByLine(t, path, []byte(text), Request{Selection: Selection{Filter: filled}})
	})
}
