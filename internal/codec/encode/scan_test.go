package encode

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

func TestScanHead(t *testing.T) {
	for _, c := range []struct{ logger, want string }{
		{"etl.load", "etl.load"}, {"", ""}, {"a\"b\\c\n\u202e", "a\"b\\c\n\u202e"}, {"größe.\x7f", "größe.\x7f"}, {"\xff", "\ufffd"},
	} {
		for level := record.Trace; level <= record.Panic; level++ {
			l := GetLine()
			l.Start(testTime, level, c.logger, "m")
			b := l.Finish(1 << 20)
			h, ok := jsonline.ScanHead(b)
			if !ok || string(h.Logger) != c.want || record.Level(h.Level) != level || string(h.Time) != "2026-11-21T10:00:00.123456789Z" || !bytes.HasPrefix(b[h.RestOffset:], []byte(`,"msg":"m"`)) {
				t.Errorf("%s: %+v %v", b, h, ok)
			}
			for n := range h.RestOffset {
				if h, ok := jsonline.ScanHead(b[:n]); ok {
					t.Errorf("cut to %s: %+v", b[:n], h)
				}
			}
			l.Free()
		}
	}
}

// A head is refused if any byte of its time would need an escape.
func TestScanLevelChecksEachByteOfTheTime(t *testing.T) {
	l := GetLine()
	defer l.Free()
	l.Start(testTime, record.Warn, "etl", "m")
	line := l.Finish(1 << 20)
	for i := range jsonline.TimeLen {
		for _, c := range []byte{0, '\n', '"', '\\', 0x7f, 0x80, 0xff} {
			changed := bytes.Clone(line)
			changed[len(jsonline.HeadOpen)+i] = c
			if level, _ := jsonline.ScanLevel(changed); level != 0 {
				t.Errorf("%q: got level %d, want 0", changed, level)
			}
		}
	}
}

func TestScanTrailer(t *testing.T) {
	for _, id := range []record.Identity{
		testID,
		{App: "", Worker: "", Run: ""},
		{App: `a"b\`, Worker: `\\"`, Run: "\n"},
		{App: `","worker":"w1","run":"r","seq":1}`, Worker: "\u202e\xff", Run: "x"},
		{App: "größe", Worker: `\`, Run: `"`},
	} {
		b := wire.AppendSeqEnd(wire.AppendTrailer([]byte(`{"a":{"app":"x","worker":"y","run":"z","seq":1}`), id), math.MaxInt64-1)
		for _, b := range [][]byte{b, bytes.TrimSuffix(b, []byte("\n"))} {
			got, ok := jsonline.ScanTrailer(b)
			valid := func(s string) string { return strings.ToValidUTF8(s, "\ufffd") }
			if !ok || string(got.App) != valid(id.App) || string(got.Worker) != valid(id.Worker) || string(got.Run) != valid(id.Run) || got.Seq != math.MaxInt64-1 || !bytes.HasPrefix(b[got.Start:], []byte(`,"app"`)) {
				t.Errorf("%s: %s %s %s %d at %d, %v", b, got.App, got.Worker, got.Run, got.Seq, got.Start, ok)
			}
		}
	}
	good := line(7, nil)
	for _, c := range []struct{ from, to string }{
		{"}\n", "} \n"}, {"}\n", "}\n\n"}, {"}\n", ""}, {`7}`, `}`}, {`7}`, `07}`}, {`7}`, `-7}`}, {`7}`, `18446744073709551616}`}, {`7}`, `"7"}`},
		{`,"seq"`, `,"Seq"`}, {`"run"`, `"rum"`}, {`"worker"`, `"w"`}, {`"app"`, `"a"`}, {`"app":"etl"`, `"app":5`}, {`"w3"`, `w3"`}, {`,"seq"`, ` ,"seq"`},
	} {
		b := bytes.Replace(good, []byte(c.from), []byte(c.to), 1)
		if got, ok := jsonline.ScanTrailer(b); ok {
			t.Errorf("%s: %+v", b, got)
		}
	}
	for n := range good {
		if got, ok := jsonline.ScanTrailer(good[:n]); ok && n < len(good)-1 {
			t.Errorf("%s: %+v", good[:n], got)
		}
	}
}

// TestScanTrailerIgnoresForgedTrailer checks that a message cannot forge a trailer in front of the real one.
func TestScanTrailerIgnoresForgedTrailer(t *testing.T) {
	forged := string(wire.AppendSeqEnd(wire.AppendTrailer(nil, record.Identity{App: "x", Worker: "y", Run: "z"}), 1))
	b := line(7, func(l *Line) { l.Str("k", forged); l.Str("m", forged+strings.TrimSuffix(string(testTail), "{")) })
	if got, ok := jsonline.ScanTrailer(b); !ok || string(got.App) != "etl" || got.Seq != 7 || !bytes.Equal(b[got.Start:len(b)-3], testTail) {
		t.Errorf("%s: %s %d %v", b, got.App, got.Seq, ok)
	}
}

// A TrailerScanner reads each line as ScanTrailer does, regardless of the lines before it.
func TestTrailerScanner(t *testing.T) {
	var s jsonline.TrailerScanner
	for _, id := range []record.Identity{
		testID, {App: testID.App, Worker: testID.Worker, Run: "another"}, {App: "x" + testID.App, Worker: testID.Worker, Run: "another"}, {}, {App: `a"b\\`, Worker: `\\"`},
	} {
		for _, seq := range []uint64{9, 10, 7} {
			b := bytes.TrimSuffix(wire.AppendSeqEnd(wire.AppendTrailer([]byte(`{"a":1`), id), seq), []byte("\n"))
			want, _ := jsonline.ScanTrailer(b)
			if !s.Scan(b) || string(s.App) != string(want.App) || string(s.Worker) != string(want.Worker) || string(s.Run) != string(want.Run) || s.Seq != seq {
				t.Errorf("%s: %s %s %s %d", b, s.App, s.Worker, s.Run, s.Seq)
			}
			for _, bad := range [][]byte{b[:len(b)-1], bytes.Replace(b, []byte(`"app"`), []byte(`"b"`), 1)} {
				if s.Scan(bad) {
					t.Errorf("%s: %s %s %s %d", bad, s.App, s.Worker, s.Run, s.Seq)
				}
			}
		}
	}
}

func TestJSONLineValidation(t *testing.T) {
	deep := func(n int) string { return `{"a":` + strings.Repeat("[", n-1) + strings.Repeat("]", n-1) + `}` }
	many := func(last string) string {
		var b strings.Builder
		for i := range 1000 {
			fmt.Fprintf(&b, `"k%d":1,`, i)
		}
		return "{" + b.String() + last + "}"
	}
	for _, s := range []string{`{}`, `{ "a" : 1 , "b" : [ ] }`, deep(200), many(`"x":1`), `{"a":"\ud800"}`, `{"a":{"b":1,"b":2}}`, "{\"a\":\"\u2028\"}"} {
		if err := jsonline.Validate([]byte(s)); err != nil {
			t.Errorf("%.80s: %v", s, err)
		}
	}
	for _, c := range []struct{ line, want string }{
		{``, "not a JSON object"}, {` {}`, "not a JSON object"}, {`[]`, "not a JSON object"}, {`{} `, "follows"}, {`{}{}`, "follows"},
		{"{}\n", "newline at byte 2"}, {"{\n}", "newline at byte 1"}, {`{"a":1`, "without end"}, {`{"a":`, "value missing"}, {`{"a"`, "colon"}, {`{"a`, "string without end"},
		{`{`, "key missing"}, {`{"a":1,}`, "key missing"}, {`{a:1}`, "key missing"}, {`{"a":1 "b":2}`, "comma"}, {`{"a":01}`, "comma"}, {`{"a":1.}`, "bad number"},
		{`{"a":-}`, "bad number"}, {`{"a":1e}`, "bad number"}, {`{"a":+1}`, "bad number"}, {`{"a":NaN}`, "bad number"}, {`{"a":nul}`, "not a JSON value"}, {`{"a":[1,]}`, "bad number"},
		{`{"a":[1}`, "comma"}, {`{"a":"\x"}`, "bad escape"}, {`{"a":"\u12"}`, "bad escape"}, {"{\"a\":\"\t\"}", "control character"}, {"{\"a\":\"\xff\"}", "UTF-8"},
		{"{\"a\":\"\xc0\x80\"}", "UTF-8"}, {"{\"a\":\"\xed\xa0\x80\"}", "UTF-8"}, {`{"a":1,"a":2}`, `key "a" twice at`}, {`{"a":1,"\u0061":2}`, "twice"},
		{deep(201), "too deep"}, {many(`"k7":1`), `"k7" twice`}, {"\ufeff{}", "not a JSON object"},
	} {
		want := strings.TrimSuffix(c.want, " at")
		if err := jsonline.Validate([]byte(c.line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: %v, want %s", c.line, err, want)
		}
	}
}

func TestTruncate(t *testing.T) {
	long := strings.Repeat("x", 3000)
	for _, c := range []struct {
		name  string
		max   int
		build func(l *Line)
		want  []string
		not   string
	}{
		{"fits", 1 << 20, func(l *Line) { l.Str("a", long) }, []string{long}, "truncated"},
		{"longest first", 2000, func(l *Line) { l.Str("a", long); l.Str("b", "short"); l.Int("n", 5) }, []string{`…","b":"short","n":5,"truncated":true,"original_length":`}, ""},
		{"shared out", 2000, func(l *Line) { l.Str("a", long); l.Str("b", strings.Repeat("y", 500)); l.Stack(long) },
			[]string{`"b":"` + strings.Repeat("y", 500) + `"`, `"stack":"xxx`}, ""},
		{"no string", 2000, func(l *Line) { l.Any("a", []string{long, long}) }, []string{`,"a":"[\"xxx`, `…","truncated"`}, ""},
		{"escapes", 1000, func(l *Line) { l.Str("a", strings.Repeat("\u202e\n", 1000)) }, []string{`…"`}, `\u202…`},
		{"multibyte", 1000, func(l *Line) { l.Str("a", strings.Repeat("ö€😀", 1000)) }, []string{`…"`}, ""},
		{"surrogates", 1000, func(l *Line) { l.Raw("a", []byte(`"`+strings.Repeat(`\ud83d\ude00`, 1000)+`"`)) }, []string{`😀…"`}, ""},
		{"many fields", 2000, func(l *Line) {
			for i := range 500 {
				l.Int(fmt.Sprintf("k%03d", i), int64(i))
			}
		}, []string{`"k000":0,"k001":1`}, "k499"},
		{"long names", 2000, func(l *Line) { l.Int(long, 1); l.Int("b", 2) }, []string{`"msg":"row loaded","b":2,"tr`}, "xxx"},
		{"everything long", 600, func(l *Line) {
			l.Str("a", long)
			l.Stack(long)
			l.Caller(long, 1)
			l.Str("error", long)
			l.MarkForeign()
		},
			[]string{`"error":"xxx`, `"stack":"xxx`, `"caller":"xxx`, `"foreign":true`}, ""},
		{"cut before", 2000, func(l *Line) { l.Str("a", long) }, nil, ""},
	} {
		b := line(42, c.build)
		if c.name == "cut before" {
			b = Truncate(nil, b, 2500)
		}
		got := Truncate([]byte("dst"), b, c.max)[3:]
		s := string(got)
		if len(s) > c.max || len(b) > c.max && len(s) < c.max*9/10 && c.name != "long names" {
			t.Errorf("%s: %d bytes for %d", c.name, len(s), c.max)
		}
		if err := jsonline.Validate(bytes.TrimSuffix(got, []byte("\n"))); err != nil || !json.Valid(got) {
			t.Errorf("%s: %v: %s", c.name, err, s)
		}
		for _, want := range c.want {
			if !strings.Contains(s, want) {
				t.Errorf("%s: no %.100s in %s", c.name, want, s)
			}
		}
		if c.not != "" && strings.Contains(s, c.not) {
			t.Errorf("%s: %s in %s", c.name, c.not, s)
		}
		trailer, ok := jsonline.ScanTrailer(got)
		if !ok || trailer.Seq != 42 || !strings.HasSuffix(s, string(testTail)+"42}\n") {
			t.Errorf("%s: tail %s", c.name, s)
		}
		if len(b) > c.max {
			body := line(42, c.build)
			want := fmt.Sprintf(`"truncated":true,"original_length":%d,"app"`, len(body)-len(testTail)-len("42}\n"))
			if strings.Count(s, "original_length") != 1 || !strings.Contains(s, want) {
				t.Errorf("%s: no %s in %s", c.name, want, s)
			}
		}
		if again := Truncate(nil, b, c.max); !bytes.Equal(again, got) {
			t.Errorf("%s: not the same again", c.name)
		}
	}
}

func TestTruncateWrapsNonRecord(t *testing.T) {
	for _, s := range []string{strings.Repeat("x", 5000), `{"a":"` + strings.Repeat("x", 5000), `{"a":1}` + strings.Repeat("x", 5000) + "\n", strings.Repeat("\xff\n", 3000)} {
		got := Truncate(nil, []byte(s), 1000)
		line := bytes.TrimSuffix(got, []byte("\n"))
		if len(got) > 1000 || jsonline.Validate(line) != nil || !bytes.HasPrefix(line, []byte(`{"msg":"`)) || !bytes.Contains(line, []byte(`"truncated":true`)) {
			t.Errorf("%s", got)
		}
	}
}

// hardToTruncate are objects whose bulk is in unusual places: in the time, in reserved keys that are repeated or spelled with
// escapes, or after the closing brace.
var hardToTruncate = func() []string {
	long := strings.Repeat("x", 3000)
	escaped := ""
	for _, k := range []string{"time", "level", "logger", "msg", "error", "stack", "caller", "foreign", "app", "worker", "run", "seq"} {
		escaped += `,"`
		for _, c := range []byte(k) {
			escaped += fmt.Sprintf(`\u%04x`, c)
		}
		escaped += `":"a value of some length, more than is left alone"`
	}
	trailer := string(testTail) + "42}\n"
	return []string{
		`{"time":"` + long + `","msg":"m"}`,
		`{"time":"` + long + `","level":"` + long + `","foreign":"` + long + `"` + trailer,
		`{"msg":"m"` + strings.Repeat(`,"msg":"the same key again and again"`, 100) + "}\n",
		`{"time":"2026-11-21T10:00:00.123456789Z"` + strings.Repeat(`,"time":"2026-11-21T10:00:00.123456789Z"`, 100) + trailer,
		`{` + escaped[1:] + `}`,
		`{"msg":"m"}` + strings.Repeat(" ", 3000),
		strings.Repeat(" ", 3000) + `{"msg":"m"}` + strings.Repeat("\t", 3000) + "\n",
		`{` + strings.Repeat(" ", 3000) + `}`,
		`{"truncated":true` + strings.Repeat(`,"original_length":18446744073709551615`, 100) + trailer,
		strings.Repeat("[", 3000),
		strings.Repeat("\xff", 3000) + "\n",
	}
}()

// TestTruncateFitsLimitOrMinimumLength checks that any line is truncated to max or to the floor.
func TestTruncateFitsLimitOrMinimumLength(t *testing.T) {
	for _, l := range hardToTruncate {
		trailer := len(l) - len(strings.TrimSuffix(l, "\n")) + 1
		if s, ok := jsonline.ScanTrailer([]byte(l)); ok {
			trailer = len(l) - s.Start
		}
		for _, limit := range []int{-1, 0, 10, minBodyLen, minBodyLen + trailer, 700, 1000} {
			got := Truncate(nil, []byte(l), limit)
			if len(got) > max(limit, minBodyLen+trailer) {
				t.Errorf("%d bytes for %d: %.100s", len(got), limit, l)
			}
			if !json.Valid(got) || strings.HasSuffix(l, "\n") != strings.HasSuffix(string(got), "\n") {
				t.Errorf("%.100s became %s", l, got)
			}
		}
	}
	// A line within the floor is unchanged, and is not marked as truncated.
	l := line(42, nil)
	if got := Truncate(nil, l, 10); !bytes.Equal(got, l) {
		t.Errorf("%s became %s", l, got)
	}
}

// TestFinishMatchesTruncate checks that Finish and Truncate truncate alike, and that the result fits with any trailer of up to TrailerReserve
// bytes.
func TestFinishMatchesTruncate(t *testing.T) {
	l := GetLine()
	defer l.Free()
	for _, max := range []int{0, 100, 2000, 3000, 1 << 20} {
		l.Start(time.Unix(0, 0), record.Warn, strings.Repeat("l", 700), strings.Repeat("m", 700))
		l.Str("a", strings.Repeat("x", 700))
		b := l.Finish(max)
		if len(b) > minBodyLen && len(b) > max-TrailerReserve {
			t.Errorf("%d bytes for %d", len(b), max)
		}
		b = append(append([]byte(nil), b...), '}')
		if err := jsonline.Validate(b); err != nil || bytes.Contains(b, []byte("truncated")) != (max < 3000) {
			t.Errorf("%d: %v: %s", max, err, b)
		}
	}
}
