package record_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func newAppender(t *testing.T, layout string, o record.TextOptions) func(dst, line []byte) []byte {
	t.Helper()
	appendText, err := record.NewTextAppender(layout, o)
	testutil.Must(t, err)
	return appendText
}

// warning returns the line of a warning. rest is further JSON members, each after a comma.
func warning(logger, msg, rest string) []byte {
	return fmt.Appendf(nil, `{"time":"2026-11-21T10:00:00.123987654Z","level":"warn","logger":%s,"msg":%s%s%s1}`,
		jsonString(logger), jsonString(msg), rest, testTail)
}

func jsonString(s string) []byte { return jsonline.AppendQuoted(nil, []byte(s)) }

func TestLayoutPlaceholders(t *testing.T) {
	full := warning("größe", "slow", `,"n":1,"req":{"id":"a b"},"error":"no disk","caller":"a.go:7"`)
	bare := warning("", "", "")
	for _, c := range []struct {
		layout string
		line   []byte
		want   string
	}{
		{"{time}|{date}|{clock}|{ms}", full, "2026-11-21T10:00:00.123987Z|2026-11-21|10:00:00|123"},
		{"{level}\t{levelname} {app}/{worker}", full, "WARN\tWARNING etl/w3"},
		{"{level:5}|{logger:7}|{logger:2}|", full, "WARN |größe  |größe|"},
		{"{msg}{fields}", full, `slow n=1 req={"id":"a b"} error="no disk" caller=a.go:7`},
		{"{caller} {field.n:2} {error}{fields}", full, `a.go:7 1  no disk req={"id":"a b"}`},
		{"{{{field.req.id}}} }}", full, "{a b} }"},
		{"{logger}|{caller}|{field.n}|{msg}|{error}|{fields}", bare, "-|-|-|||"},
		{"{date} {msg}", []byte(`{"msg":"no time"}`), "- no time"},
		{"{msg}", []byte("torn"), "(not a record) torn"},
		{"{msg}", warning("db", "a\n\x1b[2J", `,"stack":"f\n\tg"`), "a\\n\\x1b[2J\n    f\n        g"},

		{"{msg} {level}", bare, "- WARN"},
		{"{msg}", warning("db", "  a", ""), `\x20 a`},
		{">{msg}", warning("db", "  a", ""), ">  a"},
		{"{msg}", warning("db", string(bare), ""), `\x7b` + string(bare[1:])},
		{"{msg}", warning("db", `{"time":"2026-11-21T10:00:00Z"}`, ""), `{"time":"2026-11-21T10:00:00Z"}`},

		{"{msg}", warning("db", "WARNING:db:db is slow", ""), "db is slow"},
		{"{msg}", warning("stderr", "WARNING: slow", ""), "slow"},
		{"{msg}", warning("db", "WARNING: the db is slow", ""), "WARNING: the db is slow"},
	} {
		got := newAppender(t, c.layout, record.TextOptions{Stack: true})([]byte("before\n"), c.line)
		if want := "before\n" + c.want + "\n"; string(got) != want {
			t.Errorf("%s of %s:\n got %q\nwant %q", c.layout, c.line, got, want)
		}
	}
}

func TestLayoutCanReproduceTheStandardLine(t *testing.T) {
	for _, o := range []record.TextOptions{{}, {Stack: true}, {Color: true}, {Zone: time.FixedZone("", -9000)}} {
		appendText := newAppender(t, "{time} {level:5} {logger}[{worker}] {msg}{fields}", o)
		for _, text := range badText {
			l := warning("db", text, fmt.Sprintf(`,"k":%s,"error":%[1]s,"stack":%[1]s,"caller":%[1]s`, jsonString(text)))
			if got, want := appendText(nil, l), record.AppendText(nil, l, o); !bytes.Equal(got, want) {
				t.Errorf("%+v:\n got %.300q\nwant %.300q", o, got, want)
			}
		}
	}
}

var invalidLayouts = map[string]string{
	"{message}": "not one of time,", "{}": "not one of", "{field.}": "not one of",
	"{msg": "{ without", "{level {msg}": "{ without", "{msg}}": "} without",
	"{msg:}": "width", "{msg:>8}": "width", "{msg:-8}": "width", "{ms:03}": "width", "{msg:201}": "width",
	"{msg}{fields:9}": "no width", "%(message)s": "no placeholder",
	" {msg}": "indented", "\t{msg}": "indented", "{fields} {msg}": "indented",
	"{msg}\n": "unprintable", "\x1b[1m{msg}": "unprintable", "\x9b{msg}": "unprintable",
}

func TestInvalidLayoutsAreRefused(t *testing.T) {
	for layout, want := range invalidLayouts {
		if _, err := record.NewTextAppender(layout, record.TextOptions{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want one with %q", layout, err, want)
		}
	}
}

// The times go back and forth across each change of offset, and often stay in one second.
func TestCachedZoneAgreesWithPackageTime(t *testing.T) {
	const micros = "2006-01-02T15:04:05.000000Z07:00"
	random := rand.New(rand.NewPCG(1, 2))
	for _, name := range []string{"UTC", "Europe/London", "America/Santiago", "Australia/Lord_Howe"} {
		zone, err := timezone.Load(name)
		testutil.Must(t, err)
		standard := newAppender(t, "", record.TextOptions{Zone: zone})
		own := newAppender(t, "{date} {clock},{ms} {time}", record.TextOptions{Zone: zone})
		moments := []time.Time{testTime, time.Date(9999, 12, 31, 23, 0, 0, 0, time.UTC)}
		if start, end := testTime.In(zone).ZoneBounds(); !end.IsZero() {
			moments = append(moments, start, end)
		}
		for i := range 400 {
			at := moments[i/10%len(moments)].Add(time.Duration(random.Int64N(2e9) - 1e9)).In(zone)
			l := warning("db", "slow", "")
			copy(l[len(jsonline.HeadOpen):], at.UTC().Format(jsonline.TimeLayout))
			want := at.Format(micros) + " WARN  db[w3] slow\n" + at.Format("2006-01-02 15:04:05,000 "+micros+"\n")
			if got := own(standard(nil, l), l); string(got) != want {
				t.Fatalf("%s: got\n%swant\n%s", name, got, want)
			}
		}
	}
}

func TestTextAppenderDoesNotAllocate(t *testing.T) {
	l := line(1, func(l *encode.Line) { benchLine(l, testTime) })
	dst := make([]byte, 0, 1024)
	for _, layout := range []string{"", "{date} {clock},{ms} {level:5} {field.table} {logger}: {msg}{fields}"} {
		appendText := newAppender(t, layout, record.TextOptions{Zone: time.FixedZone("", 3600)})
		if n := testing.AllocsPerRun(100, func() { appendText(dst, l) }); n != 0 {
			t.Errorf("%q: got %v allocations, want 0", layout, n)
		}
	}
}

// FuzzLayout checks that every accepted layout gives one unindented line and then the stack, whatever a record says.
func FuzzLayout(f *testing.F) {
	for layout := range invalidLayouts {
		f.Add(layout, "text")
	}
	for _, text := range append([]string{" a", string(warning("", "", ""))}, badText...) {
		f.Add("{msg}", text)
		f.Add("{error:3} {{{time}}} {logger} {caller} {field.k}{fields}", text)
	}
	f.Fuzz(func(t *testing.T, layout, text string) {
		appendText, err := record.NewTextAppender(layout, record.TextOptions{Stack: true})
		if err != nil {
			return
		}
		rest := fmt.Sprintf(`,"k":%s,"o":[%[1]s],"error":%[1]s,"stack":"top","caller":%[1]s`, jsonString(text))
		out := string(appendText(nil, warning(text, text, rest)))
		first, stack, _ := strings.Cut(out, "\n")
		if first == "" || first[0] == ' ' || stack != "    top\n" {
			t.Fatalf("got %q, want one unindented line and the stack", out)
		}
		isControl := func(r rune) bool { return r != '\t' && unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) }
		if !utf8.ValidString(first) || strings.ContainsFunc(first, isControl) {
			t.Errorf("%q has a control character", first)
		}
		if got, want := strings.Count(first, "\t"), strings.Count(layout, "\t"); got > want {
			t.Errorf("%q has %d tabs, and the layout only %d", first, got, want)
		}
		if canonical, _ := jsonline.AppendCanonical(nil, []byte(first)); jsonline.IsCanonical(canonical) {
			t.Errorf("%q passes for a stored record", first)
		}
	})
}
