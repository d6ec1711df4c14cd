package filter

import (
	"fmt"
	"regexp"
	"testing"
)

// Package regexp is the oracle. Every prefix and suffix of the text is tried too, so that the tables are reused.
func FuzzDFA(f *testing.F) {
	for _, expression := range []string{``, `^$`, `[0-9]{5}`, `\b\d{3}\b`, `\B1`, `^\w+ `, `s$`, `(?m)^b$`, `a.b`, `(?s)a.b`,
		`(?i)ÄRGER|\p{Han}{2}`, `(\d+\.){3}\d+`, `(a*)*b`, `[^\x00-\x{10FFFF}]`, `\x{FFFD}`} {
		for _, text := range []string{"503 from 10.0.0.1 after 12345 ms", "a\nb\nc", "ärger 缺少 \xff!"} {
			f.Add(expression, text)
		}
	}
	f.Fuzz(func(t *testing.T, expression, text string) {
		re, err := regexp.Compile(expression)
		if err != nil || len(text) > 100 {
			return
		}
		d := newDFA(re)
		for i := range len(text) + 1 {
			for _, part := range []string{text[:i], text[i:]} {
				if got := d.match([]byte(part)); got != re.MatchString(part) {
					t.Fatalf("%q in %q: %v", expression, part, got)
				}
			}
		}
	})
}

// This expression has two million states. The tables must stay small and the results correct.
func TestDFAIsBounded(t *testing.T) {
	re := regexp.MustCompile(`1[01]{20}$`)
	d := newDFA(re)
	for i := range uint64(1000) {
		if text := fmt.Appendf(nil, "%b", i*0x9e3779b97f4a7c15); d.match(text) != re.Match(text) {
			t.Fatalf("wrong for %s", text)
		}
	}
	if d.memoryBudget > 0 || len(d.states) > 2000 {
		t.Errorf("%d states, and room for %d bytes", len(d.states), d.memoryBudget)
	}
}
