package parse

import (
	"strings"
	"testing"
)

const (
	railsFatal    = "F, [2026-03-10T10:00:04.200000 #71] FATAL -- : "
	noMethodError = "NoMethodError (undefined method `total' for nil):"
)

func TestEmptyErrorOfRailsTakesItsException(t *testing.T) {
	for _, c := range []struct{ head, second, want string }{
		{railsFatal, noMethodError, railsFatal + noMethodError},
		{railsFatal + "[shop] [5b0c]   ", "[shop] [5b0c] " + noMethodError, railsFatal + "[shop] [5b0c] " + noMethodError},
		{railsFatal + "  ", "Net::ReadTimeout (no answer):", railsFatal + "Net::ReadTimeout (no answer):"},
	} {
		text := c.head + "\n" + c.second + "\n  app/models/order.rb:9\n"
		for name, prints := range map[string]int{"file": 0, "file with prints": 1, "live": 0} {
			got := parseFile(t, strings.Repeat("hello\n", prints)+text, noon, 7)[prints:]
			if name == "live" {
				got = parseReads(t, false, text)
			}
			if len(got) != 1 || got[0].Msg != c.want || !strings.Contains(got[0].Stack, "order.rb") {
				t.Errorf("%s: got %q, want %q with its stack", name, levelsAndMessages(got), c.want)
			}
		}
	}
}

func TestErrorWithoutAMessageTakesNoHeadOrTrace(t *testing.T) {
	const empty = "2026-12-22 10:00:02,100 FATAL shop.cart: \n"
	for _, c := range []struct{ name, text, want string }{
		{"log line", railsFatal + "\n" + railsFatal + noMethodError + "\n", "fatal fatal"},
		{"log line without a time", empty + "INFO:shop:next\n", "fatal info"},
		{"JSON", empty + `{"level":"info","msg":"next"}` + "\n", "fatal info"},
		{"traceback", empty + caughtTraceback, "fatal+4"},
		{"Java", empty + javaException, "fatal+2"},
		{"Go", empty + goFrames, "fatal+4"},
		{"error with a message", "hello\n" + railsFatal + "failed \n3 orders left\n", "info fatal info"},
		{"list as the message", "hello\n" + railsFatal + "[1, 2]\n3 orders left\n", "info fatal info"},
	} {
		if got := outline(parseFile(t, c.text, noon, 7)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestErrorWithoutAMessageTakesNoPrint(t *testing.T) {
	for _, c := range []struct{ head, print string }{
		{"2026-12-22 10:00:02,100 ERROR fetch: ", "fetching Lima"},
		{"2026-12-22 10:00:02,100 - ERROR - ", "Done (0 of 3)"},
		{"ERROR:fetch:", "fetching Lima"},
		{"E, [2026-03-10T10:00:04.200000 #71] ERROR -- : ", "fetching Lima"},
	} {
		checkMessages(t, "hello\n"+c.head+"\n"+c.print+"\n", "info hello", "error "+c.head, "info "+c.print)
	}
}
