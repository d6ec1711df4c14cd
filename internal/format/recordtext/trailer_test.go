package recordtext

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// The trailer of one line never shows in the text of the next. The reference is the general path, which keeps nothing.
func TestTextDoesNotDependOnEarlierLines(t *testing.T) {
	const format = `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl","msg":"Rows loaded","n":1,` +
		`"app":"%s","worker":"%s","run":"r","seq":%d}`
	type identity struct{ app, worker string }
	identities := []identity{
		{"", ""}, {"a", "w1"}, {"a", "w2"}, {"aw", "1"}, {"a", "w "}, {"a", `\"`}, {"a", "ö"}, {"a", strings.Repeat("w", 200)},
	}
	for _, first := range identities {
		for _, second := range identities {
			f := textFormat{trailers: new(jsonline.TrailerScanner)}
			for i, id := range []identity{first, second, second, first} {
				line := fmt.Appendf(nil, format, id.app, id.worker, 8+i)
				got, _ := f.appendFast(nil, line)
				if want := f.appendSlow(nil, line); !bytes.Equal(got, want) {
					t.Fatalf("%s\n got %swant %s", line, got, want)
				}
			}
		}
	}
}
