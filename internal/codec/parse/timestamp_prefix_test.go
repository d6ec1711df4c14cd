package parse

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	runtimeStamp = "2026-03-10T10:00:02.123456789Z "
	syslogHeader = "Mar 10 10:00:02 web1 shop[812]: "
)

func entryOf(priority int, message any) string {
	text, _ := json.Marshal(message)
	return fmt.Sprintf(`{"_PID":"812","PRIORITY":"%d","MESSAGE":%s,"__REALTIME_TIMESTAMP":"1773136802000000"}`, priority, text)
}

// stampForms are the prefixes of a line. "json" means a journald entry.
var stampForms = []string{
	runtimeStamp, "2026-03-10T11:00:02.123456789+01:00 ", syslogHeader, "Mar 10 10:00:02.123456 shop[812]: ",
	"2026-03-10T10:00:02+0000 web1 shop[812]: ", "Tue 2026-03-10 10:00:02 UTC web1 shop[812]: ", "json",
}

func stampLines(form, text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if form == "json" {
			out.WriteString(entryOf(6, strings.TrimSuffix(line, "\n")) + "\n")
		} else {
			out.WriteString(form + line)
		}
	}
	return out.String()
}

// problems lists the warnings and errors of a file whose lines have the given form.
func problems(t *testing.T, form, text string) string {
	var out strings.Builder
	for _, r := range parseFile(t, stampLines(form, text), testModTime, 4096) {
		if r.Level >= record.Warn {
			fmt.Fprintf(&out, "%s %q %q %q\n", r.Level, strings.TrimPrefix(r.Msg, form), r.Error, r.Stack)
		}
	}
	return out.String()
}

func TestStackTracesWithTimestampPrefix(t *testing.T) {
	files, _ := filepath.Glob("testdata/traces/*.txt")
	if len(files) == 0 {
		t.Fatal("no samples")
	}
	for _, file := range files {
		text := testutil.ReadFile(t, file)
		want := problems(t, "", text)
		for _, form := range stampForms {
			if got := problems(t, form, text); got != want {
				t.Errorf("%s behind %q:\n%.600s\nwant\n%.600s", file, form, got, want)
				break
			}
		}
	}
}

// A trace with a later stamp is parsed as if the record before it were not there.
func TestStackTraceWithLaterTimestampIsSeparateRecord(t *testing.T) {
	files, _ := filepath.Glob("testdata/traces/*.txt")
	traces := []string{tracebackHeader + "\n  File \"a.py\", line 5, in f\nKeyError: 'qty'\n"}
	for _, file := range files {
		text := testutil.ReadFile(t, file)
		traces = append(traces, text)
	}
	for _, form := range []string{runtimeStamp, runtimeStamp + "stderr F ", "web-1 | " + runtimeStamp, syslogHeader} {
		later := strings.Replace(form, ":02", ":04", 1)
		for _, before := range []string{"WARNING:etl:disk almost full\n", "ERROR:etl:failed\n", "ERROR etl: failed:\n"} {
			before = stampLines(form, before)
			for _, trace := range traces {
				trace = stampLines(later, trace)
				if got, want := problems(t, "", before+trace), problems(t, "", before)+problems(t, "", trace); got != want {
					t.Errorf("%s%.200s:\n%.400s\nwant\n%.400s", before, trace, got, want)
				}
			}
		}
		nextSecond := stampLines(form, "WARNING:etl:failed\n") + stampLines(strings.Replace(form, ":02", ":03", 1), traces[0])
		if got := parseFile(t, nextSecond, testModTime, 100); len(got) != 1 {
			t.Errorf("a second later:\n%s", formatRecords(got))
		}
	}
}

func TestLinesWithTimestampPrefix(t *testing.T) {
	for _, line := range []string{
		`{"level":"error","msg":"payment refused","status":502}`,
		`level=error msg="no cash" status=500`,
		`E0310 10:00:06.000000       1 watch.go:138] failed to watch`,
		`2026-03-10 10:00:02,329 - etl.load - ERROR - no such file`,
	} {
		for _, form := range append(stampForms, "2026-03-10T10:00:02.5Z ") {
			for name, read := range map[string]func(string) string{
				"file":   func(s string) string { return afterTime(parseFile(t, s, testModTime, 7)[0]) },
				"BOM":    func(s string) string { return parseFile(t, byteOrderMark+s, testModTime, 7)[0].Level.String() },
				"stream": func(s string) string { return afterTime(parseReads(t, false, s)[0]) },
				"adopt":  func(s string) string { _, rest, _ := strings.Cut(parseToString(s), `"level":`); return rest },
			} {
				if got, want := read(stampLines(form, line)), strings.TrimSuffix(read(line), "}"); !strings.HasPrefix(got, want) {
					t.Errorf("%s behind %q:\n%s\nwant\n%s", name, form, got, want)
				}
			}
			if at := parseFile(t, stampLines(form, line), testModTime, 7)[0].Time; at.Month() != time.March || at.Second() != 2 {
				t.Errorf("%s%s: %v", form, line, at)
			}
		}
	}
}

func TestEnvelopeKeysAndLevels(t *testing.T) {
	for _, c := range [][2]string{
		{syslogHeader + "ERROR no cash", `"error","msg":"ERROR no cash","prefix":"web1 shop[812]:"}`},
		{"[pod/web/app] " + runtimeStamp + `{"level":"warn","msg":"m"}`, `"warn","msg":"m","prefix":"[pod/web/app]"}`},
		{entryOf(3, "10:00:02 no cash"), `"error","msg":"10:00:02 no cash","_PID":"812","PRIORITY":"3"}`},
		{entryOf(3, "level=info msg=m"), `"info","msg":"m","_PID":"812","PRIORITY":"3"}`},
		{entryOf(4, "one\ntwo"), `"warn","msg":"one\ntwo","_PID":"812","PRIORITY":"4"}`},
		{entryOf(6, []rune("\x1b[31mERROR\x1b[0m m")), `"error","msg":"ERROR m","_PID":"812","PRIORITY":"6"}`},
		{"web-1     | ERROR no cash", `"error","msg":"web-1     | ERROR no cash","prefix":"web-1"}`},
		{entryOf(3, nil), `"error","msg":"journalctl left out this long message; use its option --all","_PID":"812","PRIORITY":"3"}`},
		{entryOf(4, ""), `"warn","msg":"","_PID":"812"}`},
		{`{"log":{"level":"error","logger":"db"},"message":"m"}`, `"error","logger":"db","msg":"m","log":{"level":"error","logger":"db"}}`},
		{`{"level":"info","log":{"level":"error"},"message":"m"}`, `"info","msg":"m","log":{"level":"error"}}`},
	} {
		if got := parseFile(t, c[0], testModTime, 100); len(got) != 1 || strings.Replace(afterTime(got[0]), `"logger":"",`, "", 1) != c[1] {
			t.Errorf("%s:\n%s\nwant %s", c[0], formatRecords(got), c[1])
		}
	}
}

func TestLoggerTimestampStaysInMessage(t *testing.T) {
	lines := []string{
		runtimeStamp + "ERROR app: x", runtimeStamp + "    WARN app: y", runtimeStamp + "app.db ERROR z",
		"2026-03-10T10:00:02Z results", "2026-03-10T10:00:02Z   seven", syslogHeader + "Started", syslogHeader + "error: x",
	}
	got := parseReads(t, false, strings.Join(lines, "\n"))
	for i, line := range lines {
		if len(got) != len(lines) || got[i].Msg != line {
			t.Fatalf("%s:\n%s", line, formatRecords(got))
		}
	}
}

func TestStackTracesInJournalctlOutput(t *testing.T) {
	const trace = tracebackHeader + "\n  File \"a.py\", line 5, in f\nValueError: flat\n"
	for _, pad := range []string{"", strings.Repeat(" ", len(syslogHeader))} {
		got := parseFile(t, syslogHeader+"error: failed\n"+stampLines(pad, trace), testModTime, 100)
		if len(got) != 1 || got[0].Error != "ValueError: flat" {
			t.Errorf("without headers:\n%s", formatRecords(got))
		}
	}
	text := stampLines(syslogHeader, "panic: flat\n\ngoroutine 1 [running]:\n") + "Mar 10 10:00:02 web1 cron[9]: between\n" +
		stampLines(syslogHeader, "main.main()\n\t/a.go:3 +0x1\n") + stampLines("Mar 10 10:01:00 web1 shop[813]: ", "started\nready\n")
	if got := parseFile(t, text, testModTime, 100); len(got) != 4 || !strings.Contains(got[1].Stack, "/a.go:3") {
		t.Errorf("interleaved:\n%s", formatRecords(got))
	}
}

func TestPossibleContinuationLineKeepsItsTimestamp(t *testing.T) {
	got := parseFile(t, runtimeStamp+"error: x\n"+runtimeStamp+"Results:\n2026-03-10T11:00:00.000000000Z later\n", testModTime, 100)
	if len(got) != 3 || !got[1].Time.Equal(got[0].Time) {
		t.Errorf("%+v", got)
	}
}

func TestMixedAndTornEnvelopesLoseNoLine(t *testing.T) {
	forms := append([]string{"", "web-1 | ", "web-1 | " + runtimeStamp, runtimeStamp + syslogHeader, runtimeStamp + "stdout F "}, stampForms...)
	lines := []string{"", " ", "{", tracebackHeader, `  File "@"`, "ValueError: @", "error: @:", "@:", "panic: @", "\tat f(@)", "not ok 1 @", `{"msg":"@"}`, "[1] @"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		var text, form, got string
		for i := range 12 {
			if random.IntN(3) == 0 {
				form = forms[random.IntN(len(forms))]
			}
			line := stampLines(form, strings.ReplaceAll(lines[random.IntN(len(lines))], "@", fmt.Sprintf("x%dx", i))+"\n")
			if random.IntN(8) == 0 {
				line = line[:random.IntN(len(line))] + "\n"
			}
			text += line
		}
		for _, r := range parseFile(t, text, testModTime, 50) {
			got += string(r.Line)
		}
		for i := range 12 {
			if mark := fmt.Sprintf("x%dx", i); strings.Contains(text, mark) && !strings.Contains(got, mark) {
				t.Fatalf("%s is lost from\n%s", mark, text)
			}
		}
	}
}
