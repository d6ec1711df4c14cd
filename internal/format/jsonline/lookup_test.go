package jsonline

import (
	"bytes"
	"testing"
)

// The fast path of LookupAll agrees with the Scanner, and Canonical makes a valid record or none, of every beginning of a text.
func FuzzLookupAll(f *testing.F) {
	f.Add(`{"time":"2026-11-21T10:00:00Z","a":{"b":[1]},"x\n":"ä\"", "c" : null,"":1} `)
	f.Add(`{"a":{"b":1},"a.b":"2","c":-1e5}}`)
	f.Add(`{"a":1;"c":2}`)
	f.Fuzz(func(t *testing.T, text string) {
		names := []string{"a", "a.b", "c", "x\n"}
		values := make([][]byte, len(names))
		for end := range min(len(text), 200) + 1 {
			line := []byte(text[:end])
			if LookupAll(line, names, values) != ScanObject(line, func(_, _ []byte) {}) {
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
