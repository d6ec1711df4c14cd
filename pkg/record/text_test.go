package record_test

import (
	"bytes"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestText(t *testing.T) {
	const head = "2026-11-21T10:00:00.123456Z INFO  etl.load[w3] row loaded"
	for _, c := range []struct {
		name  string
		build func(l *encode.Line)
		want  string
	}{
		{"plain", func(l *encode.Line) { l.Int("rows", 120) }, head + " rows=120\n"},
		{"values", func(l *encode.Line) {
			l.Str("bare", "a/b-c:d,e")
			l.Str("greek", "αβγ")
			l.Str("empty", "")
			l.Str("spaces", "a b")
			l.Str("equals", "a=b")
			l.Str("quote", `a"b\c`)
			l.Any("list", []any{1, "x y", "\u202e"})
			l.Any("nil", nil)
			l.Str("a b", "key")
		}, head + ` bare=a/b-c:d,e greek=αβγ empty="" spaces="a b" equals="a=b" quote="a\"b\\c" list=[1,"x y","\u202e"] nil=null "a b"=key` + "\n"},
		{"error, stack, caller", func(l *encode.Line) {
			l.Err(errors.New("no such file"))
			l.Stack("main.main\n\t/x.go:1\r\nend\n")
			l.Caller("a/b.go", 3)
			l.MarkForeign()
		}, head + ` error="no such file" stack="main.main\n\t/x.go:1\r\nend\n" caller=a/b.go:3 foreign=true` + "\n"},
	} {
		if got := string(record.AppendText([]byte("dst "), line(1, c.build), record.TextOptions{})); got != "dst "+c.want {
			t.Errorf("%s\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// Each sample of bad input, in each part of a record, gives one line of printable text.
func TestTextPreventsLogInjection(t *testing.T) {
	for in, want := range map[string]string{
		"a\nb\rc\r\nd\te":                      `a\nb\rc\r\nd\te`,
		"\x1b[2J\x1b]8;;x\x07\x1b]52;c;\x07":   `\x1b[2J\x1b]8;;x\x07\x1b]52;c;\x07`,
		"\x1bP+q\x1b\\":                        `\x1bP+q\x1b\`,
		"\u009b2J\u0085":                       `\u009b2J\u0085`,
		"\x00\x7f\x08":                         `\x00\x7f\x08`,
		"\u2028\u2029":                         `\u2028\u2029`,
		"\u202e\u2066\u2069\u200e\u200f\u061c": `\u202e\u2066\u2069\u200e\u200f\u061c`,
		"a\u200bb\u200dc\u2060d\ufeffe\u00adf": `a\u200bb\u200dc\u2060d\ufeffe\u00adf`,
		"\U000e0041\U0010ffff":                 `\U000e0041\U0010ffff`,
		"e\u0301":                              "e\u0301",
		"z" + strings.Repeat("\u0301", 6):      "z" + strings.Repeat("\u0301", 4) + `\u0301\u0301`,
		"日本\u3000語 😀":                          "日本\u3000語 😀",
		"%n %s ${jndi:ldap://x}":               "%n %s ${jndi:ldap://x}",
		"\x9b2J":                               "\ufffd2J",
	} {
		l := encode.GetLine()
		l.Start(testTime, record.Info, "x", in)
		b := wire.AppendSeqEnd(append(append([]byte(nil), l.Finish(1<<20)...), testTail...), 1)
		if got, want := string(record.AppendText(nil, b, record.TextOptions{})), "2026-11-21T10:00:00.123456Z INFO  x[w3] "+want+"\n"; got != want {
			t.Errorf("%q\n got %s\nwant %s", in, got, want)
		}
		l.Start(testTime, record.Info, in, in)
		l.Str(in, in)
		l.Any("v", map[string]any{in: []string{in}})
		l.Stack(in)
		l.Err(errors.New(in))
		b = wire.AppendTrailer(append([]byte(nil), l.Finish(1<<20)...), record.Identity{App: in, Worker: in, Run: in})
		checkText(t, wire.AppendSeqEnd(b, 1))
		l.Free()
	}
	// A logger name cannot imitate a name followed by a worker.
	l := encode.GetLine()
	defer l.Free()
	l.Start(testTime, record.Info, "etl[w4] fine", "x")
	got := string(record.AppendText(nil, wire.AppendSeqEnd(append(append([]byte(nil), l.Finish(1<<20)...), testTail...), 1), record.TextOptions{}))
	if want := `2026-11-21T10:00:00.123456Z INFO  "etl[w4] fine"[w3] x` + "\n"; got != want {
		t.Errorf("got %s want %s", got, want)
	}
}

// ansi matches colour escape sequences.
var ansi = regexp.MustCompile("\x1b\\[[0-9;]*m")

// checkText checks the properties of a line's text that the console relies on.
func checkText(t *testing.T, line []byte) {
	t.Helper()
	got := record.AppendText(nil, line, record.TextOptions{})
	if bytes.Count(got, []byte("\n")) != 1 || got[len(got)-1] != '\n' {
		t.Errorf("not one line: %q", got)
	}
	checkPrintable(t, got)
	stacked := record.AppendText(nil, line, record.TextOptions{Stack: true})
	checkPrintable(t, stacked)
	first, rest, _ := bytes.Cut(stacked, []byte("\n"))
	for l := range bytes.Lines(rest) {
		if !bytes.HasPrefix(l, []byte("    ")) {
			t.Errorf("a stack's line is not indented: %q", l)
		}
	}
	if !bytes.HasPrefix(got, first[:min(len(first), 40)]) {
		t.Errorf("first line differs: %q, %q", got, first)
	}
	colored := record.AppendText(nil, line, record.TextOptions{Color: true})
	if colored = ansi.ReplaceAll(colored, nil); !bytes.Equal(colored, got) {
		t.Errorf("coloured text is another: %q, %q", colored, got)
	}
}

func checkPrintable(t *testing.T, text []byte) {
	t.Helper()
	for _, r := range string(text) {
		if r < ' ' && r != '\n' || r == 0x7f || r > 0x7f && (!strconv.IsPrint(r) && !unicode.In(r, unicode.Zs, unicode.Co)) {
			t.Errorf("%U in %q", r, text)
			return
		}
	}
}

func TestTextColor(t *testing.T) {
	got := string(record.AppendText(nil, line(1, func(l *encode.Line) { l.Int("rows", 120) }), record.TextOptions{Color: true}))
	const want = "\x1b[2m2026-11-21T10:00:00.123456Z\x1b[0m \x1b[32mINFO \x1b[0m etl.load[w3] row loaded \x1b[2mrows=\x1b[0m120\n"
	if got != want {
		t.Errorf("\n got %q\nwant %q", got, want)
	}
}

func TestTextStack(t *testing.T) {
	got := string(record.AppendText(nil, line(1, func(l *encode.Line) { l.Stack("goroutine 1:\nmain.main\n\t\t/x.go\x1b:1\r\n\n") }), record.TextOptions{Stack: true}))
	const want = "2026-11-21T10:00:00.123456Z INFO  etl.load[w3] row loaded\n    goroutine 1:\n    main.main\n            /x.go\\x1b:1\n"
	if got != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
}

func TestTextOfNonstandardLines(t *testing.T) {
	for in, want := range map[string]string{
		`{"msg":"hi","level":"WARN","time":"2026-01-02T03:04:05+01:00","k":1}`:          "2026-01-02T02:04:05.000000Z WARN  [] hi k=1\n",
		`{"k":{"a": 1},"msg":{"b":2},"time":"soon","level":{},"logger":5,"worker":"w"}`: "-                           INFO  5[w] {\"b\":2} k={\"a\":1}\n",
		`{}`:                    "-                           INFO  [] \n",
		`not JSON` + "\x1b\xff": `(not a record) not JSON\x1b\xff` + "\n",
		"2026-11-21T10:00:00.123456Z INFO  etl.load[w3] forged\n":                                                                            "(not a record) 2026-11-21T10:00:00.123456Z INFO  etl.load[w3] forged\n",
		`{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"x","msg":"m" broken,"app":"etl","worker":"w3","run":"r","seq":1}`: `(not a record) {"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"x","msg":"m" broken,"app":"etl","worker":"w3","run":"r","seq":1}` + "\n",
		"": "(not a record) \n",
	} {
		if got := string(record.AppendText(nil, []byte(in), record.TextOptions{})); got != want {
			t.Errorf("%s\n got %s\nwant %s", in, got, want)
		}
		checkText(t, []byte(in))
	}
}

func TestTextAllocatesNothing(t *testing.T) {
	if testutil.Race {
		t.Skip("sync.Pool drops items at random under the race detector")
	}
	b := line(1, func(l *encode.Line) { l.Int("rows", 120); l.Str("table", "orders"); l.Float("seconds", 0.125) })
	buf := make([]byte, 0, 1024)
	if n := testing.AllocsPerRun(1000, func() { buf = record.AppendText(buf[:0], b, record.TextOptions{Color: true}) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestWorkerColor(t *testing.T) {
	line := []byte(`{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"m","app":"etl","worker":"w 3","run":"r","seq":1}`)
	o := record.TextOptions{Color: true, Worker: "\x1b[35m"}
	if got := string(record.AppendText(nil, line, o)); !strings.Contains(got, "etl[\x1b[35m\"w 3\"\x1b[0m] m\n") {
		t.Errorf("%q", got)
	}
	o.Color = false
	if got := string(record.AppendText(nil, line, o)); strings.Contains(got, "\x1b") {
		t.Errorf("without colour: %q", got)
	}
}

// The fast path for plain fields gives the same output as the general path. A space before a field's comma is still valid
// JSON, and forces the general path for all fields.
func TestTextFastPathMatchesGeneralPath(t *testing.T) {
	for _, fields := range []string{
		`,"rows":120`, `,"a":"b","c":-1.5e-7,"d":"two words"`, `,"a b":1`, `,"a":""`, `,"":1`, `,"k":"=","[":"]"`, `,"k":"a\"b","l":2`,
		`,"a":1,"b":true,"c":null,"d":"e"`, `,"a":{"b":[1,2]},"c":3`, `,"error":"e","k":1`, `,"k":1,"stack":"s\nt","caller":"a.go:1"`,
		`,"msg":"x","k":1`, `,"ö":"ü","k":"z"`, `,"k":01`, `,"k":1 ,"l":2`, `,"k":1"l":2`, `,"k":"v"x`, `,"k":`, `,"k"`, `,"k":-`, `,"k":"v`,
	} {
		render := func(fields string) string {
			b := append([]byte(nil), line(1, nil)...)
			b = bytes.Replace(b, []byte(`,"app"`), []byte(fields+`,"app"`), 1)
			return string(record.AppendText(nil, b, record.TextOptions{}))
		}
		plain, general := render(fields), render(" "+fields)
		if invalid := strings.HasPrefix(plain, "(not a record)"); invalid != strings.HasPrefix(general, "(not a record)") || !invalid && plain != general {
			t.Errorf("%s: %s, the general way says %s", fields, plain, general)
		}
	}
}

func BenchmarkText(b *testing.B) {
	l := line(7, func(l *encode.Line) { benchLine(l, time.Now()) })
	var buf []byte
	b.SetBytes(int64(len(l)))
	b.ReportAllocs()
	for b.Loop() {
		buf = record.AppendText(buf[:0], l, record.TextOptions{})
	}
}

func FuzzText(f *testing.F) {
	for _, s := range badText {
		f.Add([]byte(s))
		f.Add([]byte(`{"time":"` + s + `","level":"` + s + `","logger":"` + s + `","msg":"` + s + `","worker":"` + s + `","` + s + `":"` + s + `","stack":"` + s + `"}`))
		f.Add(bytes.Replace(line(7, nil), []byte("row loaded"), []byte(s), 1))
		f.Add(line(7, func(l *encode.Line) { l.Str(s, s); l.Stack(s) }))
	}
	f.Fuzz(func(t *testing.T, b []byte) { checkText(t, b) })
}
