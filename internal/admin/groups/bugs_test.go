package groups

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func formatEach(format string, values ...any) (texts []string) {
	for _, v := range values {
		texts = append(texts, fmt.Sprintf(format, v))
	}
	return texts
}

func pythonTraceback(dir string, line int, function, source, last string) string {
	return fmt.Sprintf("Traceback (most recent call last):\n  File \"%s/job.py\", line 90, in <module>\n    main()\n"+
		"  File \"%[1]s/job.py\", line %d, in %s\n    %s\n    ~~^^\n%s\n", dir, line, function, source, last)
}

// Each row is one bug. Its records must form one group that no other row shares. A multi-line text is a stack.
func TestRecordsOfOneBugFormOneGroup(t *testing.T) {
	const (
		during  = "\nDuring handling of the above exception, another exception occurred:\n\n"
		library = "  File \"/venv/lib/python3.11/site-packages/%s\", line 7, in %s\n    x\n"
		gopher  = "\n\ngoroutine %[1]d [running]:\nmain.(*T).%%s(0xc00%[1]d, {0x%[1]d})\n\t/src/main.go:%[1]d +0x1d\n\ngoroutine 9 [sleep]:\nmain.idle%[1]d()\n\t/src/main.go:3\n"
	)
	goStack := func(head, function string, n int) string { return head + fmt.Sprintf(fmt.Sprintf(gopher, n), function) }
	installed := "Traceback (most recent call last):\n  File \"/venv/bin/etl\", line 8, in <module>\n    main()\n" + library + "KeyError: 1"
	bugs := [][]string{
		{pythonTraceback("/v1", 10, "load", "d[k]", "KeyError: 'a'"), pythonTraceback("/v2", 14, "load", "d[k]", "KeyError: 'b c'")},
		{pythonTraceback("/v1", 20, "save", "d[k]", "KeyError: 'a'")},
		{pythonTraceback("/v1", 21, "save", "prices[day]", "KeyError: 'a'")},
		{pythonTraceback("/v1", 20, "save", "d[k]", "IndexError: 'a'")},
		formatEach(pythonTraceback("/v1", 30, "check", "raise Denied(name)", "job.Denied: no account for %s"), "alice", "bob", "carol ann", "dave", "erin\nhint: retry"),
		{pythonTraceback("/v1", 1, "f", "g()", "OSError: no") + during + pythonTraceback("/v1", 3, "f", "raise", "RuntimeError: failed")},
		{pythonTraceback("/v1", 1, "f", "g()", "TimeoutError: no") + during + pythonTraceback("/v1", 3, "f", "raise", "RuntimeError: failed")},
		formatEach(pythonTraceback("/v1", 5, "get", "fetch()", fmt.Sprintf(library, "net.py", "%s")+"HTTPError: 404 Client Error"), "send", "retry"),
		{pythonTraceback("/v1", 5, "get", "fetch()", "HTTPError: 500 Server Error")},
		{fmt.Sprintf(installed, "etl/a.py", "read")},
		{fmt.Sprintf(installed, "etl/a.py", "write")},
		{goStack("panic: no user alice", "load", 1), goStack("panic: no user bob", "load", 2)},
		{goStack("panic: no user alice", "save", 1)},
		{goStack("panic: runtime error: index out of range [5] with length 3", "load", 3), goStack("panic: runtime error: index out of range [-1]", "load", 4)},
		{"cannot open\nmain.run\n\t/src/main.go:1"}, // the stack of a log call, as zap adds it
		{"cannot parse\nmain.run\n\t/src/main.go:2"},
		formatEach("java.lang.IllegalStateException: no\n\tat a.B.lambda$run$%[1]d(B.java:%[1]d)\nCaused by: java.io.IOException: x\n\t... 3 more", 1, 2),
		{"java.lang.IllegalStateException: no\n\tat a.B.lambda$run$1(B.java:1)\nCaused by: java.sql.SQLException: x"},
		formatEach("TypeError: x%[1]d is undefined\n    at load (/app/a.js:%[1]d:3)\n    at f%[1]d (node:internal/x:1:2)", 1, 2),
		{"TypeError: x is undefined\n    at save (/app/a.js:1:3)"},

		formatEach(`time="2026-11-21T10:00:00Z" level=error msg="disk full" user=%s`, "a", `"b c" more=1`),
		{`time="2026-11-21T10:00:00Z" level=error msg="connection refused"`},
		{`time=2026-11-21T10:00:00Z level=ERROR msg=failed err="no rows"`},
		{`time=2026-11-21T10:00:00Z level=ERROR msg=failed err=timeout`},
		{`2026/11/21 10:00:00 ERROR query err="no rows" n=1`, `ERRO[0003] query      error="no rows"`, "ERROR:a:query: no rows"},
		{`2026/11/21 10:00:00 ERROR query err="bad syntax" n=1`},
		append(formatEach("2026-11-21 10:00:00.123 | ERROR    | %s - no cash", "__main__:<module>:9", "a:buy:12", "a:<lambda>:3"), "no cash"),
		formatEach("no data for %s", "AAPL, MSFT", "AAPL", "a, b, c and d"),
		formatEach("validation failed for %s", "price, qty", "price", "price, qty, side", "name, id"),
		formatEach("no quotes: %s", "AAPL, MSFT", "AAPL", "AAPL, MSFT, GE"),
		formatEach("halted: %s", "AAPL, MSFT", "AAPL", "AAPL, MSFT, GE"),
		formatEach("unhealthy services: %s", "db, cache", "db", "db, cache, mail"),
		{"timeout waiting for db, retrying"}, {"timeout waiting for cache, retrying"}, {"timeout waiting for db, skipped"},
		{"cannot connect to db, retrying"}, {"cannot connect to cache, retrying"},
		formatEach("no prices for %s", "Monday", "friday", "Sat, 3 May 2026", "March 4"),
		formatEach("slow query took %s, giving up", "5 ms", "1.5 s", "2m3s", "1 minute", "1 hour 20 minutes"),
		formatEach("upload of %s failed", "900 KB", "1.2 GiB", "17 bytes"),
		formatEach("missing columns: %s", "price", "price, volume", "a, b, c, d"),
		formatEach("bad rows %s skipped", "[]", "[1]", "[1, 2]", "['a', 'b', 'c']", "[a b]", "[a]", "["+strings.Repeat("1, ", 500)+"2]"),
		formatEach("no answer from %s today", "w1", "w1, w2", "w1, w2 and w3", "w1, w2, w3, w4"),
		formatEach("query returned %s", "1 row", "404 rows", "500 rows"),
		formatEach("KeyError: %d", 1, 404, 416),
		formatEach("wrong length: expected 100, got %d", 1, 404, 500),
		formatEach("order %d not found", 403, 404, 500),
		{"cannot reach postgres: timeout"}, {"cannot reach postgres: refused"}, {"[db] down"}, {"[cache] down"},
	}
	for _, status := range []int{400, 401, 403, 404, 409, 429, 500, 502, 503, 504} {
		for _, form := range []string{"request %%d failed with status %d", "GET /users/%%d: %d", "upstream returned %d for job %%d", "level=error msg=call status=%d n=%%d",
			"got %d from server %%d", "shop %%d said %d"} {
			bugs = append(bugs, formatEach(fmt.Sprintf(form, status), 1, 404))
		}
	}
	groups, owner := NewSet(record.Warn), map[string]string{}
	for restart := range 2 {
		for _, texts := range bugs {
			var ids []string
			for _, text := range texts {
				msg, _, multiline := strings.Cut(text, "\n")
				raw := string(line(1, 1, record.Error, "a", msg, nil))
				if multiline {
					stack, _ := json.Marshal(text)
					raw = strings.Replace(raw, `,"app"`, `,"stack":`+string(stack)+`,"app"`, 1)
				}
				g := groups.Add([]byte(raw))
				if other, ok := owner[g.ID]; ok && other != texts[0] || restart == 1 && g.Count == 1 {
					t.Errorf("start %d: %q is in the group of %q, with %d records", restart, text, other, g.Count)
				}
				owner[g.ID], ids = texts[0], append(ids, g.ID)
			}
			if len(slices.Compact(slices.Clone(ids))) != 1 {
				t.Errorf("%.80q make the groups %s", texts, ids)
			}
		}
		// Saved and restored groups must match the same records.
		saved, _ := json.Marshal(groups.All())
		var list []*Group
		testutil.Must(t, json.Unmarshal(saved, &list))
		groups = NewSet(record.Warn)
		for _, g := range list {
			groups.Put(g)
		}
	}
}

func TestDescriptionNamesRootCause(t *testing.T) {
	for _, cause := range []string{"OSError", "KeyError"} {
		stack, _ := json.Marshal(pythonTraceback("/v1", 1, "f", "g()", cause+": no") + "\nThe above exception was the direct cause of the following exception:\n\n" +
			pythonTraceback("/v1", 3, "f", "raise", "RuntimeError: failed"))
		raw := strings.Replace(string(line(1, 1, record.Error, "a", "step", nil)), `,"app"`, `,"stack":`+string(stack)+`,"app"`, 1)
		if got, want := NewSet(record.Warn).Add([]byte(raw)).Description(), "ERROR a step: RuntimeError: failed, caused by "+cause+": no in f (job.py)"; got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestPanicLocationIsPanickingFrame(t *testing.T) {
	const (
		panicked = "panic({0x8a1c20?, 0xd0f5a0?})\n\t/usr/local/go/src/runtime/panic.go:860 +0x13a\n"
		ours     = "github.com/logbraid/logbraid/pkg/publisher.%s()\n\t/src/logbraid/pkg/publisher/close.go:26 +0x25\n"
		origin   = "main.load(...)\n\t/src/main.go:3\n"
	)
	for name, frames := range map[string]string{
		"plain":           origin,
		"deferred Close":  panicked + fmt.Sprintf(ours, "(*Publisher).Close") + panicked + origin,
		"the app's own":   panicked + "main.main.func1()\n\t/src/main.go:9 +0x1\n" + panicked + origin,
		"logged by Close": fmt.Sprintf(ours, "(*Publisher).logPanic") + origin,
	} {
		got := summarizeStack("panic: no\n\ngoroutine 1 [running]:\n" + frames)
		if want := summarizeStack("panic: no\n\ngoroutine 1 [running]:\n" + origin); got != want || got.location != "main.load (main.go)" {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
	}
}

func FuzzGroups(f *testing.F) {
	f.Add(pythonTraceback("/v1", 10, "load", "d[k]", "KeyError: 'a'"), `level=error msg="a [1, 2] 5 ms" status=404`)
	f.Fuzz(func(t *testing.T, a, b string) {
		g := NewSet(record.Warn)
		g.Add(line(1, 1, record.Error, "a", a, nil))
		g.Add(line(1, 2, record.Error, "a", b, nil)) // may merge the first group into a wider one
		if third := g.Add(line(1, 3, record.Error, "a", a, nil)); third.Count != uint64(4-len(g.All())) || len(g.All()) > 2 {
			t.Error("one message, two groups")
		}
	})
}

func TestAsteriskInMessageIsLiteral(t *testing.T) {
	for _, pair := range [][2]string{{"* * *", "disk is full"}, {"timeout", "*"}, {"cannot open *", "cannot open socket"}} {
		g := NewSet(record.Warn)
		g.Add(line(1, 1, record.Error, "a", pair[0], nil))
		g.Add(line(1, 2, record.Error, "a", pair[1], nil))
		if len(g.All()) != 2 {
			t.Errorf("%q are one group", pair)
		}
	}
}
