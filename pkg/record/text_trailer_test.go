package record

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// The trailer of one line never shows in the text of the next. The reference is the general path, which keeps nothing.
func TestTextDoesNotDependOnEarlierLines(t *testing.T) {
	const format = `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"Rows loaded","n":1,` +
		`"app":"%s","worker":"%s","run":"r","seq":%d}`
	type identity struct {
		app, worker string
		isBare      bool
	}
	identities := []identity{
		{"", "", true}, {"a", "w1", true}, {"a", "w2", true}, {"aw", "1", true},
		{"a", "w ", false}, {"a", `\"`, false}, {"a", "ö", false},
	}
	for n := 84; n < 92; n++ { // around the size of the cache
		identities = append(identities, identity{"a", strings.Repeat("w", n), true})
	}
	for _, first := range identities {
		for _, second := range identities {
			var f textFormat
			for i, id := range []identity{first, second, second, first} {
				line := fmt.Appendf(nil, format, id.app, id.worker, 8+i)
				got, isFast := f.appendFast(nil, line)
				if isFast != id.isBare {
					t.Fatalf("%s: the fast path returned %v, want %v", line, isFast, id.isBare)
				}
				if want := f.appendSlow(nil, line); isFast && !bytes.Equal(got, want) {
					t.Fatalf("%s\n got %swant %s", line, got, want)
				}
			}
		}
	}
}
