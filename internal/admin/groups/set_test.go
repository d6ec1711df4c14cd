package groups

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

func TestTrimTimeAndLevel(t *testing.T) {
	for text, want := range map[string]string{
		"2026-12-23 02:46:02,038 ERROR orders: timeout after 5 ms": "orders: timeout after # ms",
		"[2026-12-23T02:46:02Z] [WARN] disk is 90% full":           "disk is #% full",
		"5 errors, ERROR among them":                               "# errors, ERROR among them",
		"ERROR":                                                    "ERROR",
	} {
		if got := strings.Join(trimTimeAndLevel(strings.Split(string(fold(nil, text)), " ")), " "); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestVariableMessagePartsBecomePlaceholders(t *testing.T) {
	for text, want := range map[string]string{
		"connect to 10.0.0.7:443: timeout after 5000 ms":                      "connect to #: timeout after # ms",
		`cannot open "orders of today.csv" (worker w3)`:                       "cannot open # (worker w#)",
		"can't open the file, it isn't there":                                 "can't open the file, it isn't there",
		"trial 389: no convergence after 500 steps":                           "trial #: no convergence after # steps",
		"request 3f2b8c1e-77aa-4e0f-9d3c-1b2a3c4d5e6f failed, run 4fK9xQ2LmP": "request # failed, run #",
		"open /var/log/app.log: permission denied":                            "open #: permission denied",
		"GET https://example.com/a?b=1 -> 503 in 1.5s":                        "GET # -> # in #",
		"user=alice took 12ms at 2026-11-21T10:00:00Z":                        "user=# took # at #",
		"java.lang.NullPointerException: x509 read/write":                     "java.lang.NullPointerException: x# read/write",
		"price is -4 %, 85% of BTC-USD\nmore":                                 "price is # %, #% of BTC-USD",
		"  spaces\t here ":                                                    "spaces here",
		`KeyError('a b') name="c \" d" in data/x.csv`:                         "KeyError(#) name=# in #",
		"commit abc123, deadbeef, 12ab34":                                     "commit #, #, #",
		"第12行有3个错误":                                                           "第#行有#个错误",
		"((":                                                                  "((",
		`a "quote that does not end`:                                          `a "quote that does not end`,
		"":                                                                    "",
	} {
		if got := string(fold(nil, text)); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

var noon = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

func line(worker int, seq uint64, level record.Level, logger, msg string, err error) []byte {
	l := encode.GetLine()
	defer l.Free()
	l.Start(noon.Add(time.Duration(seq)*time.Millisecond), level, logger, msg)
	l.Err(err)
	id := record.Identity{App: "jobs", Worker: fmt.Sprint("w", worker), Run: fmt.Sprintf("RUN%07d", worker)}
	text := wire.AppendSeqEnd(wire.AppendTrailer(append([]byte(nil), l.Finish(1<<16)...), id), seq)
	return text[:len(text)-1]
}

// countGroups returns the number of groups that the errors form.
func countGroups(errs ...string) int {
	g := NewSet(record.Warn)
	for i, text := range errs {
		g.Add(line(1, uint64(i+1), record.Error, "a", "job failed", errors.New(text)))
	}
	return len(g.All())
}

func TestGroupingMergesNamesButNotErrorTypes(t *testing.T) {
	var types, pairs []string
	names := strings.Fields("Key Value Type Index Name Import Memory Timeout Runtime Lookup")
	for _, a := range names {
		types = append(types, a+"Error: 'x'")
		for _, b := range names {
			pairs = append(pairs, "no way from "+a+" to "+b)
		}
	}
	if n := countGroups(types...); n != len(types) {
		t.Errorf("%d types of errors make %d groups", len(types), n)
	}
	if n := countGroups(pairs...); n != 1 {
		t.Errorf("a message with two names makes %d groups", n)
	}
	if words := foldedWords(&record.Record{Msg: `ERROR "disk 2 full"`}); strings.Join(words, " ") != "disk # full" {
		t.Errorf("a message in quotes: %q", words)
	}
	if n := countGroups("stale symbols: A", "stale symbols: B", "stale symbols: A, B"); n != 1 {
		t.Errorf("lists of one name, then of two, make %d groups", n)
	}
	if countGroups("137", "timeout") != 2 {
		t.Error("a new error hides in a group that has a number in its place")
	}
}

func TestErrorType(t *testing.T) {
	for fields, want := range map[string]string{
		`"msg":"Error: no"`:                                       "",
		`"error":"java.io.IOException: no"`:                       "IOException",
		`"error_type":"*fs.PathError"`:                            "*fs.PathError",
		`"error":{"type":"Refused"}`:                              "Refused",
		`"stack":"Traceback:\n  raise OtherError\nKeyError: 1\n"`: "KeyError",
	} {
		if r, err := record.Parse([]byte("{" + fields + "}")); err != nil || errorType(&r) != want {
			t.Errorf("%s: %q, %v", fields, errorType(&r), err)
		}
	}
}

// A message that differs every time neither exhausts memory nor evicts other groups.
func TestUniqueMessagesDoNotEvictOtherGroups(t *testing.T) {
	g := NewSet(record.Warn)
	random := rand.New(rand.NewPCG(1, 2))
	word := func() string {
		b := make([]byte, 8)
		for i := range b {
			b[i] = byte('a' + random.IntN(26))
		}
		return string(b)
	}
	for seq := range uint64(20_000) {
		g.Add(line(1, seq+1, record.Warn, "a", strings.Join([]string{word(), word(), word()}, " "), nil))
		if seq%10_000 == 0 {
			g.Add(line(1, seq+1, record.Error, "b", "the one that matters", nil))
		}
	}
	list, evicted := g.Snapshot()
	if len(list) > maxGroups || len(g.bySignature) > 10*maxGroups || evicted == 0 {
		t.Errorf("%d groups, %d texts, %d forgotten", len(list), len(g.bySignature), evicted)
	}
	for _, group := range list {
		if group.Logger == "b" && group.Count == 2 {
			return
		}
	}
	t.Error("the group that matters is not there, or not whole")
}

func TestPrintedFailuresWithDifferentNamesStaySeparate(t *testing.T) {
	for _, format := range []string{
		"Dec 22, 2026 10:31:57 PM app.Store load\nSEVERE: no %s",
		"FAILED tests/test_a.py::test_%s - assert 2 == 3",
		"not ok 1 - finds the %s",
	} {
		groups := NewSet(record.Warn)
		for i, msg := range formatEach(format, "cache", "disk") {
			groups.Add(line(1, uint64(i+1), record.Error, "stdout", msg, nil))
		}
		list, _ := groups.Snapshot()
		var texts string
		for _, g := range list {
			texts += g.Messages[0].String() + "\n"
		}
		if len(list) != 2 || !strings.Contains(texts, "cache") || !strings.Contains(texts, "disk") {
			t.Errorf("%q: %d groups:\n%s", format, len(list), texts)
		}
	}
}
