package parse

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// parseFrom parses text from the first possible start after an offset. It also returns how much of the skipped text it has read.
// ok is false if there is no start, or if the records need not be those of a whole read.
func parseFrom(t *testing.T, text string, after int) (records []record.Record, recalled int, ok bool) {
	line, offset := FindRecordStart([]byte(text[after:]))
	if line == nil {
		return nil, 0, false
	}
	skipped := bytes.NewBufferString(text[:after+offset])
	f := newCollectingParser(t, noon, &records)
	f.StartAt(line, func() []byte { return skipped.Next(64) })
	f.Feed([]byte(text[after+offset:]))
	f.End()
	return records, after + offset - skipped.Len(), !f.HasEnvelopes()
}

const jsonEntry = `{"time":"2026-12-22T10:00:06Z","level":"info","msg":"open"}` + "\n"

// historyEvents either teach the joiner something about a file, or depend on that.
var historyEvents = []string{
	"2026-12-22 10:00:03,100 INFO shop: open\n",
	"2026-12-22 10:00:03,100 INFO AH02155: a code\n",
	"2026-12-22 10:00:03,100 INFO shop.cart: open\n",
	"2026-12-22 10:00:04,100 INFO prices:\ntea 3\n  cake 4\n",
	"2026-12-22 10:00:04,100 INFO shop - \n",
	"2026-12-22 10:00:05 no level\n",
	jsonEntry,
	strings.Repeat(jsonEntry, maxTextLines+10),
	"2026-12-22 10:00:04,100 INFO shop - \n" + strings.Repeat(jsonEntry, maxTextLines+10) + errorEntry + "no card\n",
	errorEntry + "java.io.IOException: closed\n" + strings.Repeat(jsonEntry, 20) + "\tat shop.Cart.add(Cart.java:31)\n",
	"10:00:07 main() INFO  step\n",
	"10:00:07 main() ERROR step\n",
	"   INFO step\n",
	errorEntry + "   INFO step\n",
	errorEntry + strings.Repeat("# detail\n", 10),
	errorEntry + "Error: giving up\n",
	"2026-12-22 10:00:08 shop.Cart add\nSEVERE: 2026-12-22 10:00:08 no card\n",
	"thread 'main' panicked at src/main.rs:2:5:\n" + infoEntry,
	"2026-12-22T10:00:09Z " + tracebackHeader + "\n2026-12-22T10:00:09Z   File \"a.py\", line 5, in f\n2026-12-22T10:00:09Z KeyError: 7\n",
}

func TestStartInTheMiddleGivesTheRecordsOfAWholeRead(t *testing.T) {
	events := slices.Concat(loggedEvents, printedEvents, crashEvents, historyEvents, historyEvents, historyEvents)
	for _, f := range Formats {
		if !hasEnvelopeOrStamp([]byte(f.Example)) {
			events = append(events, f.Example+"\n")
		}
	}
	compared := 0
	for i := range uint64(600) {
		random := rand.New(rand.NewPCG(long.Seed(), i))
		kinds := []string{infoEntry} // few kinds in a file, so that the first of each is often late
		for range 4 {
			kinds = append(kinds, events[random.IntN(len(events))])
		}
		var text string
		for range 12 {
			text += kinds[random.IntN(len(kinds))]
		}
		whole := parseFile(t, text, noon, len(text))
		for range 4 {
			after := random.IntN(len(text))
			got, _, ok := parseFrom(t, text, after)
			if !ok {
				continue
			}
			compared++
			if want := whole[max(0, len(whole)-len(got)):]; !reflect.DeepEqual(got, want) {
				t.Fatalf("TEST_SEED=%d, file %d: got %+v\nwant %+v\nfor:\n%s<start after this>%s", long.Seed(), i, got, want, text[:after], text[after:])
			}
		}
	}
	if compared < 1000 {
		t.Errorf("found a start in %d of 2400 attempts, want at least 1000", compared)
	}
}

func TestSkippedTextIsReadOnlyAsFarAsNeeded(t *testing.T) {
	const withText = errorEntry + caughtTraceback + "[SQL: SELECT prize]\n"
	middle := strings.Repeat(infoEntry, 100)
	for _, c := range []struct {
		name, first, last, want string
		mostRecalled            int
	}{
		{"traceback", "", errorEntry + caughtTraceback + infoEntry, "info error+4 info", 0},
		{"Java", "", errorEntry + "\n" + javaException + "\n" + infoEntry, "info error+2 info", 0},
		{"text after a banner", "hello\n", withText, "info error+4 info", 128},
		{"text without prints", "", withText, "info error+5", len(middle)},
	} {
		records, recalled, _ := parseFrom(t, c.first+middle+c.last, len(c.first+middle)-len(infoEntry)-10)
		if got := outline(records); got != c.want || recalled > c.mostRecalled {
			t.Errorf("%s: got %q after reading %d skipped bytes, want %q and at most %d", c.name, got, recalled, c.want, c.mostRecalled)
		}
	}
}

func TestTaskLabelsOfTheSkippedTextCount(t *testing.T) {
	if _, _, ok := parseFrom(t, " 3: "+infoEntry+infoEntry+infoEntry+" 4: printed\n", 50); ok {
		t.Error("got no envelope for a line with the label of a task")
	}
}
