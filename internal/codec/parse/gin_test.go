package parse

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	ginHeader = "2026/03/10 10:00:01 [Recovery] 2026/03/10 - 10:00:01 panic recovered:\n"
	ginFrames = "/src/my shop/cart.go:22 (0x8403a7)\n\taddItem: cart[id] = 1\nruntime/asm_amd64.s:1771 (0x48c1a0)"
)

// parseLiveAndAsFile returns the records of a text, by how it was read.
func parseLiveAndAsFile(t *testing.T, text string) map[string][]record.Record {
	records := map[string][]record.Record{}
	add := func(how string, line []byte) {
		r, err := record.Parse(slices.Clone(line))
		testutil.Must(t, err)
		records[how] = append(records[how], r)
	}
	o := Options{MaxRecord: 1 << 20, TraceWait: time.Hour}
	testutil.Must(t, Read(t.Context(), strings.NewReader(text), o, func(l *encode.Line) {
		add("live", append(l.Finish(o.MaxRecord), '}'))
		l.Free()
	}))
	file := NewFileParser(time.Now, func(line []byte) { add("file", line) })
	file.Feed([]byte(text))
	file.End()
	if len(records) != 2 {
		t.Fatalf("got %v, want records from both readers", records)
	}
	return records
}

func TestGinPanicIsOneErrorWithItsStack(t *testing.T) {
	request := "GET /cart HTTP/1.1\r\nHost: shop\r\n" + strings.Repeat("Accept: */*\r\n", 20)
	for name, c := range map[string]struct{ request, value string }{
		"release mode":        {"", "assignment to entry in nil map"},
		"debug mode":          {request + "\r\n\n", "runtime error: index out of range [3] with length 0"},
		"several lines":       {request + "\r\n\n", "bad cart:\n  no items\nWARN no owner"},
		"without blank lines": {request, "no cart"},
	} {
		t.Run(name, func(t *testing.T) {
			report := ginHeader + c.request + c.value + "\n" + ginFrames
			written := "\n\n\x1b[31m" + report + "\n\x1b[0m\n"
			want := Severity{record.Error, "panic recovered: " + c.value, strings.ReplaceAll(report, "\r", ""), true}
			if got := DetectSeverity(written, true); got != want {
				t.Errorf("as one call: got %+v, want %+v", got, want)
			}
			for _, prefix := range []string{"", "web-1  | ", "2026-03-10T10:00:01.123456789Z stderr F "} {
				text := prefix + strings.ReplaceAll("serving\n"+written+written+"served", "\n", "\n"+prefix)
				for how, all := range parseLiveAndAsFile(t, text) {
					all = slices.DeleteFunc(all, func(r record.Record) bool { return r.Msg == prefix }) // gin's blank lines
					if len(all) != 4 || all[3].Level >= record.Error {
						t.Fatalf("%s, prefix %q: want two errors between two lines, got\n%s", how, prefix, summarizeRecords(t, text, 1<<20))
					}
					for _, r := range all[1:3] {
						if got := (Severity{r.Level, r.Msg, r.Stack, r.Error == r.Msg}); got != want {
							t.Errorf("%s, prefix %q: got %+v, want %+v", how, prefix, got, want)
						}
					}
				}
			}
		})
	}
}

func TestMentionOfARecoveredPanicStaysInfo(t *testing.T) {
	for _, first := range []string{
		"2026/03/10 10:00:01 the last panic recovered:\n",
		"2026/03/10 10:00:01 [Recovery] no panic recovered:\n",
		"look for " + ginHeader,
	} {
		text := first + "none\n/src/cart.go:22 (0x8403a7)\n"
		if got := DetectSeverity(text, true); got.Level != 0 {
			t.Errorf("as one call: got %+v, want no level", got)
		}
		if got := summarizeRecords(t, text, 1<<20); strings.Count(got, "info ") != 3 {
			t.Errorf("want three info records, got\n%s", got)
		}
	}
}

func TestGinHeaderWithoutFramesTakesNoLines(t *testing.T) {
	for _, lines := range []int{3, 2 * maxTextLines} {
		text := ginHeader + strings.Repeat("served\n", lines) + ginHeader + "no cart\n" + ginFrames
		for how, all := range parseLiveAndAsFile(t, text) {
			if len(all) != lines+2 {
				t.Errorf("%s: got %d records, want %d", how, len(all), lines+2)
			}
		}
	}
}
