package parse

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// layoutsOf returns an array of compact objects as various tools write it.
func layoutsOf(t *testing.T, objects ...string) map[string]string {
	compact := "[" + strings.Join(objects, ",") + "]"
	indented := func(indent string) string {
		var text bytes.Buffer
		testutil.Must(t, json.Indent(&text, []byte(compact), "", indent))
		return text.String() + "\n"
	}
	return map[string]string{
		"query --json":   "[\n  " + strings.Join(objects, ",\n  ") + "\n]\n",
		"one line":       compact + "\n",
		"no newline":     compact,
		"spaces":         "\n [ " + strings.Join(objects, " , ") + " ] \n\n",
		"no indentation": "[\n" + strings.Join(objects, ",\n") + "\n]\n",
		"leading commas": "[" + strings.Join(objects, "\n,") + "\n]\n",
		"without an end": "[\n" + strings.Join(objects, ",\n") + ",\n",
		"jq":             indented("  "),
		"tabs":           indented("\t"),
		"Windows":        byteOrderMark + strings.ReplaceAll(indented("    "), "\n", "\r\n"),
	}
}

func checkEachLayout(t *testing.T, objects []string, want ...string) {
	t.Helper()
	for name, text := range layoutsOf(t, objects...) {
		for _, size := range []int{1, 7, len(text)} {
			records := parseFile(t, text, noon, size)
			if len(records) != len(want) {
				t.Fatalf("%s in pieces of %d: got %d records, want %d: %v", name, size, len(records), len(want), records)
			}
			for i, r := range records {
				checkValues(t, name, r, want[i])
			}
		}
	}
}

func TestArrayIsRowsInAnyLayout(t *testing.T) {
	checkEachLayout(t, []string{
		`{"worker":"w1","event":"sold","level":"error","time":"2026-03-10T10:00:00Z","none":null}`,
		`{"text":"]}\"\\","in":{"list":[{"a":-1.5e3},true]},"n":1,"n":2}`,
		`{"message":"kept","time":"2026-03-10T11:00:00Z"}`,
		`{}`,
		`{"time":"fast","level":"senior"}`,
	},
		"worker=w1 event=sold level=error msg= time=2026-03-10T10:00:00.000000000Z",
		`text=]}"\ in.list=[{"a":-1.5e3},true] n=2 n#2=1`,
		"message=kept msg=",
		"level=info",
		"fields.time=fast fields.level=senior",
	)
}

func TestArrayOfLogRecordsIsParsed(t *testing.T) {
	const want = "time=2026-03-10T10:00:00.000000000Z level=error msg=boom"
	checkEachLayout(t, []string{
		`{"timestamp":"2026-03-10T10:00:00Z","severity":"ERROR","message":"boom"}`,
		`{"level":"error","time":"2026-03-10T10:00:00Z","message":"boom"}`,
		`{"event":"boom","level":"error","timestamp":"2026-03-10T10:00:00Z"}`,
		`{"time":"2026-03-10T10:00:00Z","level":"ERROR","msg":"boom"}`,
	}, want, want, want, want)
}

func TestRowsMayHaveNaNAndLatin1(t *testing.T) {
	records := parseFile(t, `[{"loss": NaN}, {"loss": -Infinity, "city": "K`+"\xf6"+`ln"}]`, noon, 3)
	if len(records) != 2 || !records[0].Has("loss", "NaN") || !records[1].Has("city", "Köln") {
		t.Errorf("got %v, want two rows", records)
	}
}

func TestPrintedListIsText(t *testing.T) {
	for _, list := range []string{`[{"a": 1}, {"a": 2}]`, `[{'a': 1}]`, `[1, 2]`, `[]`, `[{"a": 1}, 2]`, `[{"a": 1}] loaded`, `[{"a": "cut`} {
		for _, next := range []string{errorEntry, "[2026-12-01 10:00:01] shop.ERROR: boom\n", `{"level":"error","msg":"boom"}` + "\n"} {
			records := parseFile(t, list+"\n"+next, noon, 3)
			if outline(records) != "info error" || records[0].Msg != list {
				t.Errorf("got %v, want %s as a message, and an error", records, list)
			}
		}
	}
}

func TestTextAmongRowsIsKept(t *testing.T) {
	for text, want := range map[string][]string{
		`[{"a":1}]` + "\n" + `[{"a":2}]`:                    {"", ""},
		"[\n{\"a\":1},\n[warming up]\n{\"a\":2}\n]\ndone\n": {"", "[warming up]", "", "done"},
		"[\n{\"a\":1},\n{\"a\":\"torn\n{\"a\":2}\n]\n":      {"", `{"a":"torn`, ""},
		"[\n{\"a\":1},\n{\"a\":":                            {"", `{"a":`},
		"[\n{\"a\":1},\n{\"a\" 2},\n{\"a\":3}\n]":           {"", `{"a" 2},`, ""},
	} {
		var got []string
		for _, r := range parseFile(t, text, noon, 2) {
			got = append(got, r.Msg)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: got the messages %q, want %q", text, got, want)
		}
	}
}

func TestTraceAfterRowsKeepsItsBlankLines(t *testing.T) {
	const (
		frames = "Traceback (most recent call last):\n  File \"a.py\", line 1, in <module>\n"
		trace  = frames + "KeyError: 1\n\nDuring handling of the above exception, another exception occurred:\n\n" + frames + "ValueError: 2"
	)
	records := parseFile(t, "[\n  {\n    \"a\": 1\n  }\n]\n\n"+errorEntry+trace+"\n\n", noon, 3)
	if len(records) != 2 || records[1].Stack != trace {
		t.Errorf("got %v, want a row, and an error with the stack %q", records, trace)
	}
}

func TestRowsAreEmittedBeforeTheEnd(t *testing.T) {
	const row = `{"a":1},`
	var records []record.Record
	f := newCollectingParser(t, noon, &records)
	f.Feed([]byte("[" + strings.Repeat(row, maxPrintedList/len(row)+2)))
	if len(records) != maxPrintedList/len(row)+2 || !f.HasRows() {
		t.Errorf("got %d records of a long line, want each complete row", len(records))
	}

	records = nil
	f = newCollectingParser(t, noon, &records)
	f.Feed([]byte(`[{"a":1},{"a":2}]`))
	f.ReleaseRows()
	if len(records) != 2 {
		t.Errorf("got %v from a file that is followed, want two rows", records)
	}
}

func TestRowBeyondTheLimitIsRefused(t *testing.T) {
	long.Costly(t)
	megabyte := bytes.Repeat([]byte("x"), 1<<20)
	for size, wantErr := range map[int]error{2 << 20: nil, maxFileObjectBytes: ErrRowTooLarge} {
		count := 0
		f := NewFileParser(func() time.Time { return noon }, func([]byte) { count++ })
		f.Feed([]byte("[\n  {\"a\":1},\n  {\"a\":\""))
		for range size / len(megabyte) {
			f.Feed(megabyte)
		}
		f.Feed([]byte("\"}\n]\n"))
		f.End()
		wantCount := 2
		if wantErr != nil {
			wantCount = 1
		}
		if count != wantCount || !errors.Is(f.Err(), wantErr) {
			t.Errorf("%d bytes: got %d records and the error %v, want %d and %v", size, count, f.Err(), wantCount, wantErr)
		}
	}
}
