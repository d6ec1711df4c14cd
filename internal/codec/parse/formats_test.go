package parse

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const page = "../../../docs/reference/formats.md"

// TestFormats checks that each example is parsed as its row specifies, and that the reference page is up to date.
func TestFormats(t *testing.T) {
	var rows strings.Builder
	for _, f := range Formats {
		s := newStream(t, 1<<12)
		s.feed(f.Example)
		s.pipeline.end()
		if len(s.records) != 1 {
			t.Errorf("%s: records %q", f.Name, s.messages())
			continue
		}
		got := s.records[0]
		at := ""
		if !got.Time.Equal(noon) {
			at = got.Time.Format(time.RFC3339Nano)
		}
		message := f.Message
		if message == "" {
			message = string(withoutColours([]byte(f.Example)))
			if got.Stack != "" {
				message, _, _ = strings.Cut(message, "\n")
			}
		}
		if got.Level != f.Level || got.Logger != f.Logger || at != f.Time || got.Msg != message {
			t.Errorf("%s: level %v, logger %q, time %q, message %q of %+v", f.Name, got.Level, got.Logger, at, got.Msg, f)
		}
		if f.Shape != "" {
			if _, ok := matchShape([]byte(f.Example)); !ok {
				t.Errorf("%s: the example does not have its shape", f.Name)
			}
		}
		row(&rows, f)
	}
	text := testutil.ReadFile(t, page)
	const begin, end = "<!-- written by go generate -->\n", "<!-- end -->\n"
	before, rest, _ := strings.Cut(text, begin)
	old, after, ok := strings.Cut(rest, end)
	table := "| format | a line | level | logger | time |\n|---|---|---|---|---|\n" + rows.String()
	if *update {
		testutil.Must(t, os.WriteFile(page, []byte(before+begin+table+end+after), 0o644))
	} else if !ok || old != table {
		t.Error("docs/reference/formats.md is not what the table says: run go generate ./internal/codec/parse")
	}
}

func row(w *strings.Builder, f Format) {
	example := strings.NewReplacer("\x1b[0m", "", "\x1b[31m", "", "\x1b[33m", "", "|", `\|`, "\t", " ", "\n", "`<br>`").Replace(f.Example)
	stamp := ""
	if f.Time != "" {
		stamp = "yes"
	}
	fmt.Fprintf(w, "| %s | `%s` | %s | %s | %s |\n", f.Name, example, f.Level, f.Logger, stamp)
}

var _ record.Level
