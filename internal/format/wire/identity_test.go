package wire

import (
	"strings"
	"testing"
)

func TestNewRunIDIsValidAndUnique(t *testing.T) {
	seen := map[string]bool{}
	used := map[rune]bool{}
	for range 2000 {
		r := NewRunID()
		if len(r) != RunIDLen || !validRunID(r) || strings.ContainsAny(r, "-_") || seen[r] {
			t.Fatalf("run %q", r)
		}
		seen[r] = true
		for _, c := range r {
			used[c] = true
		}
	}
	if len(used) != 32 {
		t.Errorf("%d characters in use, not 32", len(used))
	}
}

func TestSubject(t *testing.T) {
	for _, c := range []struct{ app, worker, want string }{
		{"etl", "w3", "logs.etl.w3"},
		{"a.b c", "host.example.com", "logs.a%2Eb%20c.host%2Eexample%2Ecom"},
		{"", "*", "logs.%.%2A"},
		{">", "%", "logs.%3E.%25"},
		{"ö", "\x00\xff", "logs.%C3%B6.%00%FF"},
	} {
		got := Subject("logs", c.app, c.worker)
		if got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
		app, worker, err := ParseSubject("logs", got)
		if app != c.app || worker != c.worker || err != nil {
			t.Errorf("%s: %q %q %v", got, app, worker, err)
		}
	}
	for _, s := range []string{"", "logs", "logs.", "logs.a", "logs.a.", "logs..b", "logs.a.b.c", "log.a.b", "logs.a.%6", "logs.a.%",
		"logs.a.%2e", "logs.a.%41", "logs.a.%%", "logs.a.b ", "logs.a.*", "logs.a.>", "logs.a.%zz", "logs.a.ö"} {
		app, worker, err := ParseSubject("logs", s)
		if s == "logs.a.%" {
			if app != "a" || worker != "" || err != nil {
				t.Errorf("%q: %q %q %v", s, app, worker, err)
			}
		} else if err == nil {
			t.Errorf("%q: %q %q, no error", s, app, worker)
		}
	}
	if _, _, err := ParseSubject("a.logs", "a.logs.x.y"); err != nil {
		t.Error(err)
	}
}
