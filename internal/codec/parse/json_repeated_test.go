package parse

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

func TestRepeatedKeyOfSlogIsAField(t *testing.T) {
	for key, value := range map[string]string{"level": "info", "msg": "mine", "time": "2020-01-01T00:00:00Z"} {
		line := fmt.Sprintf(`{"time":"2026-12-22T22:31:01Z","level":"ERROR","msg":"paid","app":"shop",%q:%q}`, key, value)
		records := parseEachWay(t, line)
		for way, r := range records {
			field, _ := r.Str("fields." + key)
			if r.Level != record.Error || r.Msg != "paid" || r.Time.UTC().Format(time.RFC3339) != "2026-12-22T22:31:01Z" || field != value {
				t.Errorf("%s as %s: got %s, want the second %s as a field", line, way, r.Line, key)
			}
		}
		if got := records["a file"].App; got != "shop" {
			t.Errorf("%s: got the app %q, want the file's own", line, got)
		}
	}
}

// checkValues checks the texts of a record's keys, given as KEY=VALUE.
func checkValues(t *testing.T, way string, r record.Record, want string) {
	t.Helper()
	if err := jsonline.Validate(r.Line); err != nil {
		t.Errorf("as %s: %v: %s", way, err, r.Line)
	}
	for pair := range strings.FieldsSeq(want) {
		if key, value, _ := strings.Cut(pair, "="); !r.Has(key, value) {
			t.Errorf("as %s: got %s, want %s", way, r.Line, pair)
		}
	}
}

func TestRepeatedKeyMeansItsLastValue(t *testing.T) {
	const (
		members = `"part":"a", "p\u0061rt":"b","part":"c","error":"old","error":"new","logger":"x","logger":"y","in":{"n":1,"n":2}`
		pairs   = `part=a part=b part=c error=old error=new logger=x logger=y`
		fields  = "part=c part#2=a part#3=b error=new error#2=old "
		named   = fields + "logger=y logger#2=x "
		nested  = "in.n=2 in.n#2=1"
	)
	for line, want := range map[string]string{
		`{"time":"2026-12-22T22:31:01Z","level":"WARN","msg":"m",` + members + `}`: named + nested,
		`{"time":"2026-12-22T22:31:01Z","msg":"m",` + members + `}`:                named + nested,
		`{"level":"warn","ts":1797978661,"message":"m",` + members + `}`:           named + nested,
		`time=2026-12-22T22:31:01Z level=WARN msg=m ` + pairs:                      named,
		"2026-12-22T22:31:01.370Z\tWARN\tload.go:94\tm\t{" + members + "}":         fields + nested,

		`{"level":"warn","message":"m","Error":"other","error":"mine"}`:                     "error=other fields.error=mine",
		`{"level":"warn","message":"m","source":{"file":"a.go","line":7},"source":"kafka"}`: "caller=a.go:7 source=kafka",
	} {
		for way, r := range parseEachWay(t, line) {
			checkValues(t, way, r, want)
		}
	}
}

// pino writes the logger's name, and then a call's field of the same name. As the logger, that value would escape redaction.
func TestFieldNamedLikeTheLoggerStaysAField(t *testing.T) {
	const line = `{"level":30,"time":1797978661000,"pid":7,"hostname":"h","name":"api","name":"Ann","name":"Bob","msg":"signed in"}`
	for way, r := range parseEachWay(t, line) {
		checkValues(t, way, r, "logger=api name=Bob name#2=Ann")
	}
}

func TestRepeatedWorkerOfAFileKeepsBothValues(t *testing.T) {
	const line = `{"time":"2026-12-22T22:31:01Z","level":"INFO","msg":"m","worker":"a","worker":"b"}`
	checkValues(t, "a file", parseFile(t, line, noon, 1000)[0], "worker=b worker#2=a")
}

func TestEnvelopeTakesNoKeyFromItsLine(t *testing.T) {
	const line = `2026-12-22T10:00:02Z stderr F {"level":"warn","message":"m","stream":"a","stream":"orders"}`
	for way, r := range parseEachWay(t, line) {
		checkValues(t, way, r, "stream=orders stream#2=a stream#3=stderr")
	}
}
