package jsonline

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
)

// For every prefix of the fields, a Picker's fast path agrees with the Scanner, and AppendCanonical returns a valid record or
// none.
func FuzzPicker(f *testing.F) {
	f.Add(`"a":{"b":[1]},"x\n":"ä\"", "c" : null,"":1 `)
	f.Add(`"a":{"b":1},"a.b":"2","c":-1e5}}`)
	f.Add(`"a":1;"c":2}`)
	f.Fuzz(func(t *testing.T, text string) {
		names := []string{"a", "a.b", "c", "x\n"}
		if len(text)%2 == 0 {
			names = append(names, "level", "seq")
		}
		p := NewPicker(names...)
		values := p.Values
		for end := range min(len(text), 200) + 1 {
			line := []byte(`{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"",` + text[:end] + `,"app":"a","worker":"w","run":"R","seq":1}`)
			if p.Pick(line) != ScanObject(line, func(_, _ []byte) {}) {
				t.Fatalf("they disagree whether %q is valid", line)
			}
			for i, name := range names {
				if want := Lookup(line, name); Validate(line) == nil && !bytes.Equal(values[i], want) {
					t.Fatalf("%q in %q: %s, want %s", name, line, values[i], want)
				}
			}
			if out, ok := AppendCanonical(nil, line); ok && Validate(line) == nil && Validate(out) != nil {
				t.Fatalf("%q becomes %q", line, out)
			}
		}
	})
}

// A Picker's key cache never changes a result, whatever the order of differently shaped lines.
func TestPickerKeyCacheDoesNotAffectResults(t *testing.T) {
	keys := []string{"a", "ab", "a.b", "b", "", "twelve_bytes", "thirteen_byte", "thirteen_bytE", "a_key_of_more_than_sixteen_bytes", `\u0061c`}
	values := []string{"0", "-12345678", "1234567890123456789.25e-3", `"x"`, `"\""`, "null", `{"b":7}`, "[1]", "12345678x", "0123", " 1"}
	names := []string{"a", "a.b", "b", "b", "ac", "thirteen_byte", "a_key_of_more_than_sixteen_bytes"}
	random := rand.New(rand.NewPCG(1, 2))
	for _, p := range []*Picker{NewPicker(names...), NewPicker(append(names, "level", "seq")...)} {
		for range 20_000 {
			line := []byte(`{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":""`)
			for _, k := range random.Perm(len(keys))[:random.IntN(5)] {
				line = fmt.Appendf(line, `,"%s":%s`, keys[k], values[random.IntN(len(values))])
			}
			line = append(line, `,"app":"a","worker":"w","run":"R","seq":1}`...)
			if valid := json.Valid(line); p.Pick(line) != valid {
				t.Fatalf("%s: valid is %v", line, valid)
			} else if !valid {
				continue
			}
			for i, name := range p.names {
				if want := Lookup(line, name); !bytes.Equal(p.Values[i], want) {
					t.Fatalf("%q in %s: %s, want %s", name, line, p.Values[i], want)
				}
			}
		}
	}
}
