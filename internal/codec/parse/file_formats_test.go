package parse

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

var testModTime = time.Date(2026, 12, 1, 8, 0, 0, 0, time.Local)

// afterTime returns a record's text, starting at its level.
func afterTime(r record.Record) string {
	_, rest, _ := strings.Cut(string(r.Line), `,"level":`)
	return rest
}

func TestLevelAndTimeInAFile(t *testing.T) {
	local := func(year, month, day int) time.Time {
		return time.Date(year, time.Month(month), day, 8, 0, 1, 0, time.Local)
	}
	utc := time.Date(2021, 5, 19, 8, 0, 1, 0, time.UTC)
	for _, c := range []struct {
		line  string
		level record.Level
		time  time.Time
	}{
		{"Wed May 19 08:00:01 UTC 2021 backup done", record.Info, utc},
		{"Wed May 19 08:00:01 AM UTC 2021: ERROR: no backup", record.Error, utc},
		{"Wed 19 May 08:00:01 UTC 2021 backup done", record.Info, utc},
		{"Wed May 19 11:00:01 +03 2021 backup done", record.Info, utc},
		{"Wed May 19 10:00:01 2021 +0200 backup done", record.Info, utc},
		{"Wed May 19 08:00:01 CEST 2021 backup done", record.Info, time.Date(2021, 5, 19, 6, 0, 1, 0, time.UTC)},
		{"Wed May 19 08:00:01 2021 backup done", record.Info, local(2021, 5, 19)},
		{"May 19 08:00:01 2021 rows loaded", record.Info, local(2026, 5, 19)},
		{"24/11/30 08:00:01 WARN TaskSetManager: lost task", record.Warn, local(2024, 11, 30)},
		{"17/06/09 08:00:01 INFO storage.BlockManager: found", record.Info, local(2017, 6, 9)},
		{"03/04/26 08:00:01 ERROR etl.load: day or month first", record.Error, testModTime},
		{"30/11/24 08:00:01 ERROR Store: not in 2030", record.Error, testModTime},
		{"241130 080001 148 WARN dfs.DataNode$Xceiver: slow since 07:00:00", record.Warn, local(2024, 11, 30)},
		{"11-30 08:00:01.000  1702  2395 W WindowManager: slow", record.Warn, local(2026, 11, 30)},
		{"11-30 08:00:01.000 E/Camera( 1702): gone", record.Error, local(2026, 11, 30)},
		{`{"timeUnixNano":"1621411201000000000","severityNumber":18,"body":{"stringValue":"x"}}`, record.Error, utc},
		{`{"time":"2021-05-19T08:00:01Z","severityText":"WARN","msg":"x"}`, record.Warn, utc},
		{`{"time":"2021-05-19T08:00:01Z","lvl":"eror","msg":"x"}`, record.Error, utc},
		{`10.0.0.2 - - [19/May/2021:08:00:01 +0000] "-" 400 0`, record.Info, utc},
		{`10.0.0.2 - - [19/May/2021:08:00:01 +0000] "" 503 -`, record.Error, utc},
	} {
		if got := parseFile(t, c.line, testModTime, 1000)[0]; got.Level != c.level || !got.Time.Equal(c.time) {
			t.Errorf("%s: %v at %v", c.line, got.Level, got.Time)
		}
	}
}

func TestJSONInAFileKeepsItsKeys(t *testing.T) {
	const stamp = `{"time":"2026-03-10T10:00:00Z",`
	for line, want := range map[string]string{
		stamp + `"severity":"ERROR","msg":"x","err":"full","app":"shop"} `: `"error","logger":"","msg":"x","severity":"ERROR","err":"full","error":"full","app":"shop"}`,
		stamp + `"levelname":"WARNING","name":"etl","msg":"x"}`:            `"warn","logger":"etl","msg":"x","levelname":"WARNING","name":"etl"}`,
		stamp + `"level":"info","severity":"ERROR","msg":"x"}`:             `"info","logger":"","msg":"x","severity":"ERROR"}`,
		stamp + `"msg":"x","caller":"/a/b/c.go:1"}`:                        `"info","logger":"","msg":"x","caller":"/a/b/c.go:1"}`,
		`{"severityText":"ERROR","body":"x"}`:                              `"error","logger":"","msg":"x","severityText":"ERROR","body":"x"}`,
		`{"to":"bob","body":"x"}`:                                          `"info","logger":"","msg":"","to":"bob","body":"x"}`,
	} {
		if got := afterTime(parseFile(t, line, testModTime, 1000)[0]); got != want {
			t.Errorf("%s\n got %s\nwant %s", line, got, want)
		}
	}
}

func TestHTTPRequestLinesBecomeFields(t *testing.T) {
	const at = " [10/Mar/2026:10:00:00 +0000] "
	const get, fields = `"GET / HTTP/1.1" 200 5`, `"method":"GET","path":"/","status":200,"size":5`
	for line, want := range map[string]string{
		"10.0.0.1 - bob" + at + get:                fields + `,"client":"10.0.0.1"`,
		"shop:443 2001:db8::1 - -" + at + get:      fields + `,"client":"2001:db8::1"`,
		"a.example.com - -" + at + get:             fields + `,"client":"a.example.com"`,
		"INFO:werkzeug:10.0.0.1 - -" + at + get:    fields + `,"client":"10.0.0.1"`,
		"INFO:     10.0.0.1:5000 - " + get:         fields + `,"client":"10.0.0.1"`,
		"INFO - web" + at + get:                    fields,
		"10.0.0.1 - -" + at + `"" 408 -`:           `"status":408,"client":"10.0.0.1"`,
		"10.0.0.1 - -" + at + `"\x16\" a" 400 157`: `"status":400,"size":157,"client":"10.0.0.1"`,
		`[main] "batch" 500 7`:                     "",
	} {
		r := parseFile(t, line, testModTime, 1000)[0]
		_, got, _ := strings.Cut(string(r.Line), fmt.Sprintf(`"msg":%q`, line))
		if strings.Trim(got, ",}") != want {
			t.Errorf("%s\nwant %s", r.Line, want)
		}
	}
}

func TestFileOnlyFormatsDoNotAffectLiveOutput(t *testing.T) {
	for _, line := range []string{"241130 080001 148 WARN dfs.DataNode: slow", "11-30 08:00:01.000  1702  2395 E Camera: gone",
		`{"severityText":"ERROR","body":"x"}`, `10.0.0.2 - - [19/May/2021:08:00:01 +0000] "-" 400 0`, `10.0.0.2 - - [19/May/2021:08:00:01 +0000] "GET / HTTP/1.1" 200 0`} {
		s := newStream(t, 1<<12)
		s.feed(line)
		s.pipeline.end()
		if r := s.records[0]; r.Level != record.Info || r.Msg == "x" || r.Has("client", "10.0.0.2") || r.Has("status", "400") {
			t.Errorf("%s", r.Line)
		}
	}
}

func TestUndatedLeadingLinesGetFirstTimestamp(t *testing.T) {
	records := parseFile(t, "nohup: ignoring input\nstarting\n2026-03-10T10:00:00Z INFO one\n2026-03-10T10:00:02Z INFO two\n", testModTime, 7)
	var got string
	for _, r := range records {
		got += r.Time.UTC().Format(time.TimeOnly) + " " + r.Msg[:5] + ", "
	}
	if got != "10:00:00 nohup, 10:00:00 start, 10:00:00 2026-, 10:00:02 2026-, " {
		t.Error(got)
	}
}

func TestUndatedLineBufferIsBounded(t *testing.T) {
	given := 0
	f := NewFileParser(func() time.Time { return testModTime }, func([]byte) { given++ })
	line := []byte(strings.Repeat("x", 64<<10) + "\n")
	for range maxUndatedBytes/len(line) + 4 {
		f.Feed(line)
	}
	if given == 0 || len(f.undated) > 0 {
		t.Errorf("%d records given, %d bytes held", given, len(f.undated))
	}
}

func TestCarriageReturnsInAFile(t *testing.T) {
	for text, want := range map[string]int{
		"2026/03/10 10:00:00 row 1\r2026/03/10 10:00:00 row 2\r": 2, // they differ only in numbers, like a bar's states
		"one\rtwo\rthree":                  3,
		"one\r\ntwo\r\n":                   2,
		"INFO: one\rtwo\n":                 1,
		"\r 10% done\r 20% done\r":         1,
		strings.Repeat("ERROR: x\r", 9000): 9000,
	} {
		for _, size := range []int{1, 5, len(text)} {
			if got := parseFile(t, text, testModTime, size); len(got) != want {
				t.Errorf("%.60q in pieces of %d: %d records", text, size, len(got))
			}
		}
	}
}
