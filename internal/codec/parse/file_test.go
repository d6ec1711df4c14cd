package parse

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// newCollectingParser returns a parser that appends its records to records.
func newCollectingParser(t *testing.T, modTime time.Time, records *[]record.Record) *FileParser {
	return NewFileParser(func() time.Time { return modTime }, func(line []byte) {
		r, err := record.Parse(slices.Clone(line))
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		*records = append(*records, r)
	})
}

// parseFile returns the records of a file with the given modification time, read in pieces of size bytes.
func parseFile(t *testing.T, text string, modTime time.Time, size int) (records []record.Record) {
	f := newCollectingParser(t, modTime, &records)
	for piece := range slices.Chunk([]byte(text), size) {
		f.Feed(piece)
	}
	f.End()
	return records
}

// In a file, every example in Formats with a time of day gets that time, on 22 or 23 December.
func TestFileParserReadsTimestampOfEveryFormat(t *testing.T) {
	changed := time.Date(2026, 12, 23, 12, 0, 0, 0, time.Local)
	for _, f := range Formats {
		at := findTimeOfDay([]byte(f.Example))
		if f.Time != "" || at < 0 || f.Name == "compilers" || strings.Contains(f.Name, "panic") {
			continue
		}
		got := parseFile(t, f.Example, changed, 1000)[0].Time.Local()
		day, minute := got.Format(time.DateOnly), got.Format(":04")
		if day != "2026-12-22" && day != "2026-12-23" || got.Equal(changed) || !strings.Contains(f.Example[at:at+5], minute) {
			t.Errorf("%s: %v", f.Example, got)
		}
	}
}

func TestFileParserReadsTimestamps(t *testing.T) {
	local := func(text string) time.Time {
		at, _ := time.ParseInLocation(time.DateTime, text, time.Local)
		return at
	}
	changed := local("2027-01-05 08:00:00")
	for text, want := range map[string]time.Time{
		"2026-12-22 22:31:18,329 ERROR x":                                       local("2026-12-22 22:31:18.329"),
		"2026-12-22 22:31:18,329 ERROR x\nprinted":                              local("2026-12-22 22:31:18.329"),
		"Dec 22 22:38:03 host app[7]: x":                                        local("2026-12-22 22:38:03"),
		"Jan  4 22:38:03 host app[7]: x":                                        local("2027-01-04 22:38:03"),
		"[Tue Dec 22 22:37:39.5 2020] [unixd:alert] x":                          local("2020-12-22 22:37:39.5"),
		"Dec 22, 2026 12:31:57 AM app.Store load":                               local("2026-12-22 00:31:57"),
		"22:32:07 [main] WARN x":                                                local("2027-01-04 22:32:07"),
		"07:32:07 [main] WARN x":                                                local("2027-01-05 07:32:07"),
		"INFO 2026-12-22 22:31:18,329 views x":                                  local("2026-12-22 22:31:18.329"),
		"1797978851: Warning: x":                                                time.Unix(1797978851, 0),
		`2001:db8::12:34 - - [22/Dec/2026:22:34:09 -0130] "GET / HTTP/2" 200 1`: time.Date(2026, 12, 23, 0, 4, 9, 0, time.UTC),
		"ERROR the job of 2026-01-01 10:00:00 failed":                           changed,
		"03/04/2026 10:00:00 ERROR x":                                           changed,
	} {
		records := parseFile(t, text, changed, 1000)
		if got := records[len(records)-1].Time; !got.Equal(want) {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	}
}

const zapConsole = "2026-12-22T22:31:01.370Z\tWARN\tload.go:94\tinsert failed\t{\"table\": \"orders\", \"rows\": 7, \"error\": \"full\"}\n" +
	"main.insert\n\t/srv/load/load.go:94\nexample.com/load.(*Store).Put\n\t/srv/load/main.go:20\nruntime.main\n\t/usr/local/go/src/runtime/proc.go:283\n" +
	"2026-12-22T22:31:02.370Z\tERROR\tload.go:95\tgiving up\nmain.main\n\t/srv/load/main.go:21\nresult.txt\n"

func TestZapConsole(t *testing.T) {
	const want = `WARN [] load.go:94\tinsert failed table=orders rows=7 error=full +6` + "\n" + `ERROR [] load.go:95\tgiving up +2` + "\nWARN [] result.txt"
	if got := formatRecords(parseReads(t, false, zapConsole)); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestAccessLogs(t *testing.T) {
	for line, want := range map[string]string{
		`10.0.0.7 - bob [22/Dec/2026:22:34:05 +0100] "GET /a?b=2 HTTP/1.1" 502 2326 "-" "curl"`: `"method":"GET","path":"/a","status":502,"size":2326}`,
		`127.0.0.1 - - [26/Dec/2026 06:00:00] "HEAD / HTTP/1.1" 404 -`:                          `"method":"HEAD","path":"/","status":404}`,
		`INFO:     127.0.0.1:5000 - "POST /a HTTP/1.1" 201 Created`:                             `"method":"POST","path":"/a","status":201}`,
		`2026/12/22 22:34:05 [error] 7#7: failed, request: "GET /x HTTP/1.1", host: "a"`:        "",
		`I sent "GET / HTTP/1.1" 200 times`:                                                     "",
	} {
		r := parseReads(t, false, line)[0]
		_, fields, _ := strings.Cut(string(r.Line), `"method"`)
		if r.Msg != line || fields != strings.TrimPrefix(want, `"method"`) {
			t.Errorf("%s\nwant %s", r.Line, want)
		}
	}
}

func TestFileParserIgnoresReadBoundaries(t *testing.T) {
	const text = zapConsole + "INFO:a:loading\n" + tracebackHeader + "\n  File \"a.py\", line 5, in f\n    g()\nValueError: flat\n" +
		`10.0.0.7 - - [22/Dec/2026:22:34:05 +0100] "GET / HTTP/1.1" 502 1` + "\n" +
		`{"time":"2026-12-22T22:31:01Z","level":"WARN","msg":"kept","err":"x"}` + "\n" + `{"level":"error","ts":1797978661.5,"message":"parsed"}`
	whole := parseFile(t, text, noon, len(text))
	var levels []string
	for _, r := range whole {
		levels = append(levels, r.Level.String())
	}
	if got := strings.Join(levels, " "); got != "warn error info info error error warn error" || !whole[6].Has("err", "x") || whole[7].Msg != "parsed" {
		t.Errorf("%s\n%s", got, formatRecords(whole))
	}
	for size := 1; size < 40; size++ {
		if got := parseFile(t, text, noon, size); formatRecords(got) != formatRecords(whole) {
			t.Fatalf("in pieces of %d:\n%s", size, formatRecords(got))
		}
	}
}

func TestMessageOfLogfmtInAFile(t *testing.T) {
	for line, want := range map[string]string{`level=info msg="task done" n=1`: "task done", `level=info msg=a and more`: "", `level=info msg=a msg=b`: ""} {
		if got := parseFile(t, line, noon, 100)[0].Msg; got != cmp.Or(want, line) {
			t.Errorf("%s: %q", line, got)
		}
	}
}

func TestTimeZonesInAFile(t *testing.T) {
	utc := func(hour int) time.Time { return time.Date(2025, 10, 26, hour, 10, 0, 0, time.UTC) }
	local := time.Date(2025, 10, 26, 7, 10, 0, 0, time.Local)
	for line, want := range map[string]time.Time{
		"2025-10-26 07:10:00.000 -03 [71] ERROR:  x":   utc(10),
		"2025-10-26 07:10:00 +04 LOG:  x":              utc(3),
		"2025-10-26 07:10:00-03 x":                     utc(10),
		"2025-10-26 07:10:00 -0300 -03 [71] x":         utc(10),
		"2025-10-26 07:10:00 -12 degrees":              local,
		"2025-10-26 07:10:00 +10 EUR":                  local,
		"2025-10-26 07:10:00 GET /":                    local,
		"2025-10-26 02:10:00.000 CEST [71] LOG:  x":    utc(0),
		"2025-10-26 02:10:00.000 CET [71] LOG:  x":     utc(1),
		"Sun Oct 26 02:10:00 CEST 2025 x":              utc(0),
		`{"timestamp":"2025-10-26 02:10:00.000 CEST"}`: utc(0),
		`{"timestamp":"2025-10-26 07:10:00.000 -03"}`:  utc(10),
	} {
		if got := parseFile(t, line, testModTime, 100)[0].Time; !got.Equal(want) {
			t.Errorf("%s: %v, want %v", line, got, want)
		}
	}
}

func TestZoneAbbreviationResolvesDSTOverlap(t *testing.T) {
	chicago, err := time.LoadLocation("America/Chicago")
	testutil.Must(t, err)
	repeated := time.Date(2025, 11, 2, 1, 30, 0, 0, chicago)
	for name, hours := range map[string]int{"CDT": -5, "CST": -6} {
		if _, offset := repeated.In(zoneNamed(name, repeated)).Zone(); offset != hours*3600 {
			t.Errorf("%s: %d s", name, offset)
		}
	}
	if zoneNamed("CST", repeated.UTC()) != nil {
		t.Error("an ambiguous abbreviation has a zone")
	}
}
