package parse

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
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

// randomEvents returns the output of a program that logs, prints and crashes. A log line follows each crash.
func randomEvents(random *rand.Rand) (events []string) {
	number := 0
	add := func(choices []string) {
		event := choices[random.IntN(len(choices))]
		for strings.Contains(event, "@") {
			number++
			event = strings.Replace(event, "@", fmt.Sprint(number), 1)
		}
		events = append(events, event)
	}
	for range 30 {
		switch random.IntN(10) {
		case 0:
			add(printedEvents)
		case 1:
			add(crashEvents)
		}
		add(loggedEvents)
	}
	return events
}

// checkEntries checks that each warning and error before the file's first print is whole in one record.
func checkEntries(t *testing.T, events []string, records []record.Record) {
	t.Helper()
	withoutSpace := func(text string) string { return strings.Join(strings.Fields(text), "") }
	var texts []string
	for _, r := range records {
		texts = append(texts, withoutSpace(r.Msg+r.Stack))
	}
	for _, event := range events {
		if strings.HasPrefix(event, "printed") {
			return
		}
		isEntry := strings.Contains(event, " WARNING ") || strings.Contains(event, " ERROR ")
		if isEntry && !slices.ContainsFunc(texts, func(text string) bool { return strings.HasPrefix(text, withoutSpace(event)) }) {
			t.Errorf("no record has all of:\n%s", event)
		}
	}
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
func forRandomFiles(t *testing.T, check func(random *rand.Rand, events []string, text string)) {
	for i := range uint64(200) {
		random := rand.New(rand.NewPCG(long.Seed(), i))
		events := randomEvents(random)
		text := strings.Join(events, "")
		check(random, events, text)
		if t.Failed() {
			t.Fatalf("TEST_SEED=%d, file %d:\n%s", long.Seed(), i, text)
		}
	}
}

func TestRecordsOfAFileDoNotDependOnItsReads(t *testing.T) {
	forRandomFiles(t, func(random *rand.Rand, events []string, text string) {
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
		checkEntries(t, events, got)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %s\nwant the records of a single read, %s", outline(got), outline(want))
		}
	})
}

// A pause may split an event, but it loses no line and repeats none.
func TestFollowerShowsEachLineOnce(t *testing.T) {
	forRandomFiles(t, func(random *rand.Rand, _ []string, text string) {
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

// A logger writes an entry at once, so a follower finds it whole.
func TestFollowerKeepsEntriesWhole(t *testing.T) {
	forRandomFiles(t, func(random *rand.Rand, events []string, _ string) {
		var got []record.Record
		f := newCollectingParser(t, noon, &got)
		for _, event := range events {
			f.Feed([]byte(event))
			if random.IntN(3) == 0 {
				f.Flush()
			}
		}
		f.End()
		checkEntries(t, events, got)
	})
}

func TestFileHidesNoCrashAndNoLaterPrint(t *testing.T) {
	forRandomFiles(t, func(_ *rand.Rand, events []string, text string) {
		for _, r := range parseFile(t, "hello\n"+infoEntry+text, noon, len(text)) {
			if strings.Contains(r.Stack, "printed ") {
				t.Errorf("%q has swallowed a print:\n%s", r.Msg, r.Stack)
			}
		}
		records := parseFile(t, text, noon, len(text))
		checkEntries(t, events, records)
		for _, r := range records {
			if r.Level < record.Error && strings.Contains(r.Msg+r.Stack, "crash ") {
				t.Errorf("%q hides a crash:\n%s", r.Msg, r.Stack)
			}
		}
	})
}
