package parse

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The pieces of a random file. Each @ becomes a number that no other line has.
var (
	loggedEvents = []string{
		"2026-12-22 10:00:00,100 INFO shop order @\n",
		"2026-12-22 10:00:00,100 INFO shop - \nreport @\n\nüber @\n",
		"2026-12-22 10:00:00,100 WARNING shop order @\n",
		"2026-12-22 10:00:00,100 WARNING shop order @\n" + caughtTraceback + "field @\n  is missing\n",
		"2026-12-22 10:00:00,100 WARNING shop order @\n\n" + javaException + "\n",
		"2026-12-22 10:00:00,100 WARNING shop order @\n" + goFrames,
		"2026-12-22 10:00:00,100 ERROR shop order @\n",
		"2026-12-22 10:00:00,100 ERROR shop order @\nfuture: <Task @>\n" + caughtTraceback,
		"2026-12-22 10:00:00,100 ERROR shop order @: \n### Error in query @\n; table @\n" + javaException,
		"2026-12-22 10:00:00,100 ERROR shop order @\nTypeError: card @\n    at order (/srv/shop.js:3:1)\n",
	}
	printedEvents = []string{"printed @\n", "printed @\n\nprinted @\n", "printed @\r\n"}
	crashEvents   = []string{
		uncaughtTraceback + "crash @\n",
		caughtTraceback + "\nDuring handling of the above exception, another exception occurred:\n\n" + uncaughtTraceback + "crash @\n",
		strings.Replace(uncaughtGroup, "KeyError: 7", "KeyError: crash @", 1),
		`Exception in thread "main" shop.Refused: crash @` + "\n\tat shop.Cart.add(Cart.java:31)\n",
		"/srv/shop.js:3\n  pay()\n  ^\n\nTypeError: crash @\n    at order (/srv/shop.js:3:1)\n",
		"fatal error: crash @\n\ngoroutine 1 [running]:\nmain.main()\n\t/srv/main.go:9 +0x1d\n",
	}
)

const uncaughtTraceback = tracebackHeader + "\n  File \"shop.py\", line 9, in <module>\n    main()\nKeyError: "

// randomFile returns the text of a program that logs, prints and crashes. A log line follows each crash.
func randomFile(random *rand.Rand) string {
	pick := func(events []string) string { return events[random.IntN(len(events))] }
	var events strings.Builder
	for range 30 {
		switch random.IntN(10) {
		case 0:
			events.WriteString(pick(printedEvents))
		case 1:
			events.WriteString(pick(crashEvents))
		}
		events.WriteString(pick(loggedEvents))
	}
	var text strings.Builder
	for i, piece := range strings.Split(events.String(), "@") {
		if i > 0 {
			fmt.Fprint(&text, i)
		}
		text.WriteString(piece)
	}
	return text.String()
}

func randomCuts(random *rand.Rand, text string) (pieces []string) {
	longest := 1 << random.IntN(10)
	for text != "" {
		n := min(1+random.IntN(longest), len(text))
		pieces = append(pieces, text[:n])
		text = text[n:]
	}
	return pieces
}

// forRandomFiles calls check with many files. It stops at the first that fails.
func forRandomFiles(t *testing.T, check func(random *rand.Rand, text string)) {
	for i := range uint64(200) {
		random := rand.New(rand.NewPCG(long.Seed(), i))
		text := randomFile(random)
		check(random, text)
		if t.Failed() {
			t.Fatalf("TEST_SEED=%d, file %d:\n%s", long.Seed(), i, text)
		}
	}
}

func TestRecordsOfAFileDoNotDependOnItsReads(t *testing.T) {
	forRandomFiles(t, func(random *rand.Rand, text string) {
		want := parseFile(t, text, noon, len(text))
		if err := checkText(text, want); err != nil {
			t.Error(err)
		}
		var got []record.Record
		f := newCollectingParser(t, noon, &got)
		for _, piece := range randomCuts(random, text) {
			f.Feed([]byte(piece))
		}
		f.End()
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %s\nwant the records of a single read, %s", outline(got), outline(want))
		}
	})
}

// A pause may split an event, but it loses no line and repeats none.
func TestFollowerShowsEachLineOnce(t *testing.T) {
	forRandomFiles(t, func(random *rand.Rand, text string) {
		var got []record.Record
		f := newCollectingParser(t, noon, &got)
		for _, piece := range randomCuts(random, text) {
			f.Feed([]byte(piece))
			f.ReleasePrints()
			if random.IntN(10) == 0 {
				f.Flush()
			}
		}
		f.End()
		if err := checkText(text, got); err != nil {
			t.Error(err)
		}
	})
}

func TestFileHidesNoCrashAndNoLaterPrint(t *testing.T) {
	forRandomFiles(t, func(_ *rand.Rand, text string) {
		for _, r := range parseFile(t, "hello\n"+infoEntry+text, noon, len(text)) {
			if strings.Contains(r.Stack, "printed ") {
				t.Errorf("%q has swallowed a print:\n%s", r.Msg, r.Stack)
			}
		}
		for _, r := range parseFile(t, text, noon, len(text)) {
			if r.Level < record.Error && strings.Contains(r.Msg+r.Stack, "crash ") {
				t.Errorf("%q hides a crash:\n%s", r.Msg, r.Stack)
			}
		}
	})
}
