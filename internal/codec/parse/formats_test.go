package parse

import (
	"strings"
	"testing"
	"time"
)

// TestFormats checks that each example is parsed as its row specifies.
func TestFormats(t *testing.T) {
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
	}
}
