package parse

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// parseEachWay returns the record of a line for each way into the parser.
func parseEachWay(t *testing.T, line string) map[string]record.Record {
	l := encode.GetLine()
	defer l.Free()
	StartRecord(l, []byte(line), Defaults{Time: noon})
	alone, err := record.Parse([]byte(string(l.Finish(1<<20)) + "}"))
	testutil.Must(t, err)
	return map[string]record.Record{
		"a single line": alone,
		"output":        parseReads(t, false, line)[0],
		"a file":        parseFile(t, line, noon, 1000)[0],
	}
}

// knownFieldNames returns the keys that the parser knows, except those for a level, message or time.
func knownFieldNames() []string {
	names := strings.Fields("app worker run seq foreign truncated text record attrs resource attributes _PID _HOSTNAME N")
	for _, k := range jsonKeys {
		if k.slot != slotLevel && k.slot != slotMsg && k.slot != slotTime {
			names = append(names, k.key, strings.ToUpper(k.key))
		}
	}
	return names
}

func TestAddedFieldsKeepLevelMessageAndTime(t *testing.T) {
	const seed = 1
	random := rand.New(rand.NewPCG(seed, 0))
	at := time.Date(2026, 12, 22, 22, 31, 1, 0, time.UTC)
	values := []string{`"checkout"`, `"F"`, `""`, `3`, `null`, `[1]`, `{"level":"fatal","message":"x","file":"a","line":1}`}
	names := knownFieldNames()
	// A line with both run and seq is taken for a record of logbraid.
	others := slices.DeleteFunc(knownFieldNames(), func(name string) bool { return name == "run" || name == "seq" })
	field := func(name string) string {
		return strconv.Quote(name) + ":" + testutil.OneOf(random, values...) + ","
	}
	for _, library := range []struct{ name, levels, format string }{
		{"slog", "DEBUG INFO WARN ERROR", `{"time":"2026-12-22T22:31:01Z","level":"%s","msg":"paid",%s"n":1}`},
		{"logrus", "debug info warning error", `{%[2]s"level":"%[1]s","msg":"paid","time":"2026-12-22T22:31:01Z"}`},
		{"zap", "debug info warn error", `{"level":"%s","ts":1797978661,"msg":"paid",%s"n":1}`},
		{"zap, development", "DEBUG INFO WARN ERROR", `{"L":"%s","T":"2026-12-22T22:31:01.000Z","M":"paid",%s"n":1}`},
		{"zerolog", "debug info warn error", `{"level":"%s",%s"time":"2026-12-22T22:31:01Z","message":"paid"}`},
		{"pino", "20 30 40 50", `{"level":%s,"time":1797978661000,"pid":7,"hostname":"h",%s"msg":"paid"}`},
	} {
		t.Run(library.name, func(t *testing.T) {
			for i, level := range strings.Fields(library.levels) {
				want := record.Debug + record.Level(i)
				for _, name := range names {
					fields := field(name)
					for range 3 { // alone, then with others
						line := fmt.Sprintf(library.format, level, fields)
						for way, r := range parseEachWay(t, line) {
							if r.Level != want || r.Msg != "paid" || !r.Time.Equal(at) {
								t.Fatalf("%s as %s:\n got %v %q at %v\nwant %v \"paid\" at %v", line, way, r.Level, r.Msg, r.Time, want, at)
							}
						}
						fields += field(testutil.OneOf(random, others...))
					}
				}
			}
		})
	}
}

func TestLevelsOfOtherLibraries(t *testing.T) {
	const process = `"time":1700000000000,"pid":1,"hostname":"h"`
	for fields, want := range map[string]record.Level{
		`"s":"D2","ctx":"a"`:                              record.Debug,
		`"level":"E","ctx":"a"`:                           record.Error,
		`"severity":"W","ctx":"a"`:                        record.Warn,
		`"level":40,"lineno":3`:                           record.Error,
		`"level":40,"lineno":3,"pid":1,"hostname":"h"`:    record.Error,
		`"level":40,"lineno":3,"time":1700000000,"pid":1`: record.Error,
		`"level":40,"levelname":"ERROR",` + process:       record.Error,
		`"levelno":40,` + process:                         record.Error,
		`"level":3,"short_message":"a",` + process:        record.Error,
	} {
		for way, r := range parseEachWay(t, `{`+fields+`,"msg":"x"}`) {
			if r.Level != want {
				t.Errorf("%s as %s: got %v, want %v", fields, way, r.Level, want)
			}
		}
	}
}

func TestColouredLevelInJSON(t *testing.T) {
	for line, want := range map[string]record.Level{
		`{"level":"\u001b[31mERROR\u001b[0m","msg":"x"}`:               record.Error,
		`{"L":"\u001b[33mWARN\u001b[0m","M":"x"}`:                      record.Warn, // zap's keys for development
		`{"Level":"top","level":"\u001b[31merror\u001b[0m","msg":"x"}`: record.Error,
		`{"level":"\u001b[31mDEBUG\u001b[0m","msg":"x"}`:               record.Debug, // the name counts, not the colour
	} {
		for way, r := range parseEachWay(t, line) {
			if r.Level != want || r.Msg != "x" {
				t.Errorf("%s as %s: got %v %q, want %v and the message x", line, way, r.Level, r.Msg, want)
			}
		}
	}
}

func TestFieldsLoseNoMember(t *testing.T) {
	for _, c := range []struct{ fields, want string }{
		{`"source":{"bucket":"eu","file":"a.csv","line":17}`, `"source":{"bucket":"eu","file":"a.csv","line":17},"caller":"a.csv:17"`},
		{`"source":{"file":"a.csv","line":"7,,x"}`, `"source":{"file":"a.csv","line":"7,,x"},"caller":"a.csv"`},
		{`"source":{"function":"main.f","file":"a.go","line":17}`, `"caller":"a.go:17"`},
		{`"source":{"file":"/in/a/b.csv","line":17}`, `"source":{"file":"/in/a/b.csv","line":17},"caller":"a/b.csv:17"`},
		{`"filename":"a.py","lineno":[3,4]`, `"lineno":[3,4],"caller":"a.py"`},
		{`"err":{"message":"m","stack":"a"},"stack":"b"`, `"err":{"message":"m","stack":"a"},"error":"m","stack":"b"`},
		{`"err":{"message":"m","stack":"a"},"stack":"a"`, `"error":"m","stack":"a"`},
	} {
		_, got, _ := strings.Cut(parseToString(`{"msg":"x",`+c.fields+`}`), `"msg":"x",`)
		if got != c.want+"}" {
			t.Errorf("%s:\n got %s\nwant %s}", c.fields, got, c.want)
		}
	}
}

func TestNullMemberIsNoText(t *testing.T) {
	for object, want := range map[string][2]string{
		`{"type":null,"message":"m","stack":null}`:                              {"m", ""},
		`{"type":null,"name":"E","message":"m","stack":null,"stack_trace":"s"}`: {"E: m", "s"},
		`{"type":null,"message":null,"stack":null}`:                             {"", ""},
		`{"type":"E","message":null,"stack":"s"}`:                               {"E: null", "s"},
		`{"type":"null","message":"m","stack":"null"}`:                          {"null: m", "null"},
	} {
		for way, r := range parseEachWay(t, `{"msg":"x","error":`+object+`}`) {
			if got := [2]string{r.Error, r.Stack}; got != want {
				t.Errorf("%s as %s: got the error and stack %q, want %q", object, way, got, want)
			}
		}
	}
}

func TestPathOfDataFileStaysAField(t *testing.T) {
	for _, fields := range []string{
		`"filename":"/in/acme/2026/orders.csv","lineno":12`,
		`"filename":"orders.csv","lineno":12`,
		`"filename":"/in/acme/2026/part-00000","lineno":12`,
		`"filename":"C:\\in\\acme\\orders.csv","lineno":12`,
		`"pathname":"/in/acme/2026/orders.csv","lineno":12`,
		`"func":"Upload","file":"/in/acme/2026/orders.csv"`,
		`"func":"Upload","file":"s3://acme/2026/orders"`,
	} {
		_, got, _ := strings.Cut(parseToString(`{"msg":"x",`+fields+`}`), `"msg":"x",`)
		if got != fields+"}" {
			t.Errorf("got %s, want %s}", got, fields)
		}
	}
}

func TestPathOfSourceFileBecomesCaller(t *testing.T) {
	for _, c := range []struct{ fields, want string }{
		{`"func":"main.f","file":"/src/app/main.go:7"`, `"func":"main.f","caller":"app/main.go:7"`},
		{`"func":"f","file":"main.go"`, `"func":"f","caller":"main.go"`}, // logrus with a CallerPrettyfier
		{`"filename":"load.py","lineno":7`, `"caller":"load.py:7"`},
		{`"filename":"/src/etl/load.py","lineno":7`, `"caller":"etl/load.py:7"`},
		{`"filename":"<stdin>","lineno":7`, `"caller":"<stdin>:7"`},
		{`"pathname":"/usr/bin/tool","lineno":7`, `"caller":"bin/tool:7"`},
		{`"pathname":"C:\\src\\etl\\load.py","lineno":7`, `"caller":"etl/load.py:7"`},
		{`"pathname":"/src/etl/load.py","filename":"a.csv","lineno":7`, `"filename":"a.csv","caller":"etl/load.py:7"`},
		{`"caller":"/src/app/Main.kt"`, `"caller":"app/Main.kt"`},
	} {
		_, got, _ := strings.Cut(parseToString(`{"msg":"x",`+c.fields+`}`), `"msg":"x",`)
		if got != c.want+"}" {
			t.Errorf("%s:\n got %s\nwant %s}", c.fields, got, c.want)
		}
	}
}
