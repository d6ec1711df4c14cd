package jsonline

import (
	"bytes"
	"testing"
)

// The fast path of a Picker agrees with the Scanner, and Canonical makes a valid record or none, of every beginning of some fields.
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
				if want := Lookup(line, name); Valid(line) == nil && !bytes.Equal(values[i], want) {
					t.Fatalf("%q in %q: %s, want %s", name, line, values[i], want)
				}
			}
			if out, ok := Canonical(nil, line); ok && Valid(line) == nil && Valid(out) != nil {
				t.Fatalf("%q becomes %q", line, out)
			}
		}
	})
}
