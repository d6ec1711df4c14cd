package publisher

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// eachKeyOnce reads one value with encoding/json.
func eachKeyOnce(d *json.Decoder) error {
	open, err := d.Token()
	if _, nested := open.(json.Delim); err != nil || !nested {
		return err
	}
	for seen := map[json.Token]bool{}; d.More(); {
		if open == json.Delim('{') {
			key, _ := d.Token()
			if seen[key] {
				return fmt.Errorf("key %q twice", key)
			}
			seen[key] = true
		}
		if err := eachKeyOnce(d); err != nil {
			return err
		}
	}
	_, err = d.Token()
	return err
}

// checkPrinted sends text through Lines and Writer, and returns how many records it has checked.
func checkPrinted(t *testing.T, text, fields string, mode byte) (n int) {
	var out bytes.Buffer
	cfg := Config{App: "etl", Worker: "w1", Console: &out, ConsoleJSON: true, Fields: fields}
	if mode&1 != 0 {
		cfg.MaxRecord = minMaxRecord
	}
	if mode&2 != 0 {
		cfg.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr { return a }
	}
	p, err := New(cfg)
	if err != nil {
		return 0 // invalid fields
	}
	o := LineOptions{Plain: mode&12 == 12, Attrs: []slog.Attr{slog.Int("pid", 7), slog.String("stream", "stderr")}}
	testutil.Must(t, p.Lines(t.Context(), strings.NewReader(text), o))
	w := p.Writer(o)
	io.WriteString(w, text)
	w.Close()
	for line := range bytes.Lines(out.Bytes()) {
		d := json.NewDecoder(bytes.NewReader(line))
		d.UseNumber()
		if err := eachKeyOnce(d); err != nil || !json.Valid(line) || !utf8.Valid(line) || bytes.Contains(line, []byte("record withheld")) {
			t.Fatalf("%q with fields %q, mode %d: want valid JSON in UTF-8, with each key once and not withheld; "+
				"got error %v and:\n%s",
				text, fields, mode, err, line)
		}
		n++
	}
	return n
}

func randomPrinted(seed uint64) (text, fields string, mode byte) {
	random := rand.New(rand.NewPCG(seed, 28))
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	key := func() string {
		return pick(strings.Fields(`time ts level logger msg message error err stack caller app worker run seq foreign truncated
			original_length part pid stream log fields trial trial#2 fields.time fields.error error#2 tri\u0061l ` + "\xff \xfe")...)
	}
	var object func(depth int) string
	object = func(depth int) string {
		members := []string{pick(`"level":"info"`, `"n":1`)}
		for range random.IntN(1 + random.IntN(40>>(2*depth))) {
			value := pick(`17`, `null`, `"info"`, `""`, `"2026-11-21T10:00:00Z"`, `"`+strings.Repeat("é", 200)+`"`)
			if depth < 2 && random.IntN(5) == 0 {
				value = fmt.Sprintf(pick("%s", "[1, %s]", "%q"), object(depth+1))
			}
			members = append(members, `"`+key()+`":`+value)
		}
		return "{" + strings.Join(members, pick(",", ", ", ",", ",\n")) + "}"
	}
	for range random.IntN(5) {
		fields += key() + "=" + pick("17", "prod", `"a b"`, "", "NaN") + " "
	}
	for range 1 + random.IntN(4) {
		text += pick("", "", "", "2026-11-21T10:00:00Z stdout F ", "\x1b[31m", "INFO\t") + pick(
			object(0), object(0), "level=warn msg=m "+key()+"=1 "+key()+`="a b"`, strings.Repeat("\"\xff", 600),
			"Traceback (most recent call last):\n  File \"a.py\", line 1, in <module>\nZeroDivisionError: division by zero",
		) + pick("\n", "\n", "\r\n", "")
	}
	return text, fields, byte(seed)
}

func TestRandomOutputYieldsValidRecords(t *testing.T) {
	t.Parallel()
	for seed := range uint64(500) {
		if text, fields, mode := randomPrinted(seed); checkPrinted(t, text, fields, mode) < 2 {
			t.Fatalf("seed %d: too few records of %q with fields %q, want at least 2", seed, text, fields)
		}
	}
}

func FuzzPrinted(f *testing.F) {
	for seed := range uint64(16) {
		text, fields, mode := randomPrinted(seed)
		f.Add(text, fields, mode)
	}
	f.Fuzz(func(t *testing.T, text, fields string, mode byte) { checkPrinted(t, text, fields, mode) })
}

func TestLineFieldsTakePrecedenceOverConstantFields(t *testing.T) {
	p, c := newCapture(t, Config{Fields: "stack=prod trial=17 fold=3"})
	fmt.Fprintln(p.Writer(LineOptions{}), `{"msg":"m","trial":3,"fold":3,"stack":"trace"}`)
	testutil.CheckFields(t, c.one(t, p), map[string]any{"stack": "trace", "fields.stack": "prod", "trial": "3", "trial#2": "17", "fold": "3", "fold#2": nil})
}
