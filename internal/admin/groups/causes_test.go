package groups

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// withField adds a field to a line.
func withField(line []byte, key string, value any) []byte {
	text, _ := json.Marshal(value)
	return bytes.Replace(line, []byte(`,"app"`), fmt.Appendf(nil, `,%q:%s,"app"`, key, text), 1)
}

// newSetOf returns a Set of errors with the given texts. With stack, they are exceptions raised by one statement.
func newSetOf(stack bool, texts ...string) *Set {
	g := NewSet(record.Warn)
	for i, text := range texts {
		if stack {
			g.Add(withField(line(1, uint64(i+1), record.Error, "a", "step failed", nil), "stack", pythonTraceback("/v1", 1, "f", "g()", text)))
		} else {
			g.Add(line(1, uint64(i+1), record.Error, "a", text, nil))
		}
	}
	return g
}

// randomName returns a random word, rarely the same twice.
func randomName(random *rand.Rand) string {
	word := []byte("Z.....")
	for i := range word[1:] {
		word[i+1] = byte('g' + random.IntN(20))
	}
	return string(word)
}

func TestCompareDetectsNewCause(t *testing.T) {
	names := []any{"ann", "bob", "cy", "di", "ed", "flo", "gus", "hal"}
	for _, tt := range []struct {
		stack  bool
		before []string
		now    string
		isNew  bool
	}{
		{true, []string{"OSError: [Errno 36] File name too long: 'n'"}, "OSError: [Errno 28] No space left on device", true},
		{true, []string{"CalledProcessError: Command '('false',)' returned non-zero exit status 1."}, "CalledProcessError: Command '('sh',)' died with <Signals.SIGKILL: 9>.", true},
		{true, []string{"CalledProcessError: exit status 1."}, "CalledProcessError: exit status 137.", true},
		{true, []string{"sqlite3.OperationalError: database is locked"}, "sqlite3.OperationalError: database or disk is full", true},
		{true, []string{"OSError: " + strings.Repeat("while doing it ", 50) + "refused"}, "OSError: " + strings.Repeat("while doing it ", 50) + "denied", true},
		{false, []string{"ORA-00942"}, "ORA-01653", true},
		{false, []string{"query failed: ORA-00942"}, "query failed: ORA-01653", true},
		{false, []string{`upload failed: "connection refused"`}, `upload failed: "access denied"`, true},
		{false, []string{"child 7 ended: exit status 1"}, "child 7 ended: exit status 137", true},
		{false, []string{"child ended exit_code=1"}, "child ended exit_code=2", true},

		{true, []string{"KeyError: 'price'"}, "KeyError: 'qty'", false},
		{true, []string{"KeyError: 17"}, "KeyError: 404", false},
		{true, []string{"OSError: [Errno 2] No such file: '/in/a.csv'"}, "OSError: [Errno 2] No such file: 'b.csv'", false},
		{true, []string{"ValueError: 1 row of order ORD-17 took 5 ms on Monday"}, "ValueError: 30 rows of order ORD-18 took 2 s on Friday", false},
		{true, []string{"ValueError: bad ids [1, 2] of user12"}, "ValueError: bad ids [1, 2, 3, 4, 5] of xk7", false},
		{true, []string{"ValueError: request 3f2b8c1e-77aa user=ann"}, "ValueError: request 9d3c1b2a-0000 user=bob", false},
		{true, formatEach("Denied: no account for %s", names...), "Denied: no account for zed", false},
		{false, formatEach("no price for %s", names...), "no price for zed", false},
		{false, formatEach(`cannot parse "the %s text"`, names...), `cannot parse "one more text here"`, false},
		{false, []string{`no customer "Ann Lee" in "a.csv"`}, `no customer "Bob" in "b.csv"`, false},
		{false, []string{"child 7 ended: exit status 1"}, "child 8 ended: exit status 1", false},
	} {
		now := newSetOf(tt.stack, tt.now).All()[0]
		has, unsure := newSetOf(tt.stack, tt.before...).CompareAndMarkNew(now)
		if !has || unsure || (now.NewCauses() != nil) != tt.isNew {
			t.Errorf("%q after %q: known group %v, unsure %v, %+v", tt.now, tt.before, has, unsure, now.Messages)
		}
	}
}

func TestGroupShowsItsMessages(t *testing.T) {
	for want, g := range map[string]*Set{
		"ERROR a ORA-00942 (and 1 other message)|2 x ORA-00942|1 x ORA-01653": newSetOf(false, "ORA-01653", "ORA-00942", "ORA-00942"),
		`ERROR a no key #|1 x no key "a"|1 x no key "b"`:                      newSetOf(false, `no key "a"`, `no key "b"`),
		"ERROR a timeout after # ms":                                          newSetOf(false, "timeout after 5 ms", "timeout after 6 ms"),
		"ERROR a timeout after 5 ms":                                          newSetOf(false, "timeout after 5 ms", "timeout after 5 ms"),
		"ERROR a 137 and similar":                                             newSetOf(false, "137", "1"),
		"ERROR a step failed: E: x # (and 4 other messages) in f (job.py)|2 x step failed: E: x #|1 x step failed: E: a|1 x step failed: E: b|2 x other messages": newSetOf(true, "E: a", "E: b", "E: c", "E: d", "E: x 1", "E: x 2"),
	} {
		group := g.All()[0]
		if got := strings.Join(append([]string{group.Description()}, group.messageLines(maxListedMessages)...), "|"); got != want || len(g.All()) != 1 {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	junk := []string{"E: the usual", "E: the usual"}
	for range 200 {
		junk = append(junk, "E: "+randomName(random)+" "+randomName(random)+" "+randomName(random)+" "+randomName(random))
	}
	g := newSetOf(true, junk...)
	group := g.All()[0].Snapshot()
	if _, unsure := g.CompareAndMarkNew(newSetOf(true, "E: another").All()[0]); !unsure || len(group.Messages) != maxMessages || group.Messages[0].Count != 2 || group.UnlistedCount() != 177 {
		t.Errorf("unsure %v, %d unlisted, %+v", unsure, group.UnlistedCount(), group.Messages)
	}
}

func TestErrFieldIsGroupedAsError(t *testing.T) {
	g := NewSet(record.Warn)
	for i, err := range []any{"connection refused", map[string]string{"message": "connection refused"}, "permission denied", nil, "<nil>"} {
		g.Add(withField(line(1, uint64(i+1), record.Error, "a", "job failed", nil), "err", err))
	}
	var got []string
	for _, group := range g.All() {
		got = append(got, fmt.Sprint(group.Count, " ", group.Text))
	}
	if want := []string{"2 job failed", "1 job failed: permission denied", "2 job failed: connection refused"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestGroupingWithSeveralVaryingWords(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for format, want := range map[string]int{
		"customer %s in %s has no postcode%.0s": 1,
		"user %s %s has logged out%.0s":         1,
		"cannot move %s from %s to %s today":    1,
		"%s %s%.0s":                             100, // after "job failed:" these may be reasons
	} {
		var texts []string
		for range 100 {
			texts = append(texts, fmt.Sprintf(format, randomName(random), randomName(random), randomName(random)))
		}
		if n := countGroups(texts...); n != want {
			t.Errorf("%q: %d groups, want %d", format, n, want)
		}
	}
	// One varying word must not turn a second one into a wildcard.
	texts := append(formatEach("user %s has opened the door", "a", "b", "c", "d", "e", "f", "g"), "user h has closed the door")
	if n := countGroups(texts...); n != len(texts) {
		t.Errorf("%d groups", n)
	}
}

func writeLog(t *testing.T, lines [][]byte) (dir string) {
	dir = t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "app.jsonl"), append(bytes.Join(lines, []byte("\n")), '\n'), 0o600))
	return dir
}

// Each group lists as many records as it counts, and each record is in one list.
func TestEachRecordMatchesOnlyItsGroup(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var lines [][]byte
	g := NewSet(record.Warn)
	for seq := range uint64(300) {
		text := []string{"no price for " + randomName(random), randomName(random) + " has no way to " + randomName(random), fmt.Sprint("took ", seq, " ms"), "disk full"}[random.IntN(4)]
		l := line(1, seq+1, record.Warn+record.Level(random.IntN(2)), "a", text, nil)
		if seq%7 == 0 {
			l = withField(l, "stack", pythonTraceback("/v1", 1, "f", "g()", "OSError: "+text))
		}
		lines = append(lines, l)
		g.Add(l)
	}
	log, err := reader.Open(writeLog(t, lines))
	testutil.Must(t, err)
	listed := map[string]bool{}
	for _, group := range g.All() {
		req, err := NarrowToGroup(t.Context(), log, reader.Request{}, group.ID)
		testutil.Must(t, err)
		n := uint64(0)
		err = log.Read(t.Context(), req, func(f reader.Result) error {
			n, listed[string(f.Line)] = n+1, true
			return nil
		})
		if err != nil || n != group.Count {
			t.Errorf("%s: %d of %d records, %v", group.Description(), n, group.Count, err)
		}
	}
	if _, err := NarrowToGroup(t.Context(), log, reader.Request{}, "nosuch"); err == nil || len(listed) != len(lines) || len(g.All()) != 9 {
		t.Errorf("%d records in %d groups; an unknown ID: %v", len(listed), len(g.All()), err)
	}
}

// In a flood the summary stops early and reports that. It still counts every error exactly once.
func TestSummarizeStopsEarlyOnErrorFlood(t *testing.T) {
	lines := [][]byte{line(1, 1, record.Error, "a", "first", nil)}
	for seq := range uint64(400) {
		lines = append(lines, withField(line(1, seq+2, record.Warn, "a", "flood", nil), "pad", strings.Repeat("x", 10_000)))
	}
	dir := writeLog(t, append(lines, line(1, 402, record.Error, "a", "last", nil)))
	for took, cut := range map[time.Duration]bool{0: false, time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			var req reader.Request
			req.Filter.CustomMatch = func(line []byte) bool {
				if bytes.HasSuffix(line, []byte(`"seq":2}`)) {
					time.Sleep(took)
				}
				return true
			}
			list, partial, err := Summarize(t.Context(), dir, req)
			if err != nil || len(list) != 3 || list[0].Count+list[2].Count != 2 || (list[1].Count < 400) != cut || (partial != "") != cut ||
				cut && !strings.Contains(partial, fmt.Sprintf("all errors, but only the first %d warnings", list[1].Count)) {
				t.Errorf("%d groups, %q, %v", len(list), partial, err)
			}
		})
	}
}

// The shape caches must not change any group or message.
func TestShapeCacheDoesNotChangeGroups(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	formats := []string{"took %d ms", "exit status %d", "ORA-%05d", "GET /a: %d", "abc%d failed", "12:00:%d ERROR disk full", "code 0x%d"}
	quick, plain := NewSet(record.Warn), NewSet(record.Warn)
	for seq := range uint64(500) {
		text := func() string {
			return fmt.Sprintf(formats[random.IntN(len(formats))], []int{1, 2, 137, 404, 500}[random.IntN(5)])
		}
		l := withField(line(1, seq+1, record.Error, "a", text(), nil), "err", []string{"", text()}[random.IntN(2)])
		plain.textCache.entries, plain.messageCache.entries = nil, nil
		quick.Add(l)
		plain.Add(l)
	}
	got, _ := json.Marshal(quick.All())
	if want, _ := json.Marshal(plain.All()); !bytes.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
