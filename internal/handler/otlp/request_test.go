package otlp

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
)

// dump formats a protobuf message as text, with fields by number. The wire format does not distinguish strings from
// messages, so any bytes that parse as a message are shown as one. It returns "" for a malformed message.
func dump(message []byte) string {
	var b strings.Builder
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return ""
		}
		message = message[n:]
		fmt.Fprintf(&b, " %d:", number)
		switch kind {
		case protowire.VarintType:
			var v uint64
			v, n = protowire.ConsumeVarint(message)
			fmt.Fprint(&b, int64(v))
		case protowire.Fixed64Type:
			var v uint64
			if v, n = protowire.ConsumeFixed64(message); number < tagValueDouble || number == tagRecordObserved {
				fmt.Fprint(&b, time.Unix(0, int64(v)).UTC().Format(time.RFC3339Nano))
			} else {
				fmt.Fprint(&b, math.Float64frombits(v))
			}
		case protowire.BytesType:
			var v []byte
			v, n = protowire.ConsumeBytes(message)
			if inner := dump(v); inner != "" {
				fmt.Fprintf(&b, "{%s}", inner[1:])
			} else if utf8.Valid(v) {
				fmt.Fprintf(&b, "%q", v)
			} else {
				fmt.Fprintf(&b, "%x", v)
			}
		default:
			return ""
		}
		if n < 0 {
			return ""
		}
		message = message[n:]
	}
	return b.String()
}

// The numbers are those of opentelemetry-proto 1.x: collector/logs/v1/logs_service.proto and what it imports.
func TestRequestEncoding(t *testing.T) {
	const (
		begin = `{"time":"2026-11-21T10:00:00.123456789Z","level":`
		end   = `,"app":"etl","worker":"w3","run":"4FK7XQ2LMP","seq":4211}`

		resource = ` 1:{1:{1:{1:"service.name" 2:{1:"etl"}} 1:{1:"service.instance.id" 2:{1:"w3"}}}`
		times    = `1:2026-11-21T10:00:00.123456789Z 11:2026-11-21T10:00:00.123456789Z`
		uid      = ` 6:{1:"log.record.uid" 2:{1:"4FK7XQ2LMP-4211"}}`
	)
	for _, tt := range []struct {
		lines []string
		want  string
	}{
		{nil, ""},
		{[]string{`{"time":"2026-11-21T10:00:00.1234`, "rest of a line"}, ""},
		{
			[]string{begin + `"warn","logger":"load","msg":"row \"a\"","n":-7,"f":2.5,"big":1e30,"ok":true,"no":false,"nil":null,"error":"boom"` + end},
			resource + ` 2:{1:{1:"load"} 2:{` + times + ` 2:13 3:"warn" 5:{1:"row \"a\""} 6:{1:"n" 2:{3:-7}} 6:{1:"f" 2:{4:2.5}} 6:{1:"big" 2:{4:1e+30}}` +
				` 6:{1:"ok" 2:{2:1}} 6:{1:"no" 2:{2:0}} 6:{1:"nil" 2:""} 6:{1:"exception.message" 2:{1:"boom"}}` + uid + `}}}`,
		},
		{
			[]string{begin + `"info","logger":"","msg":"","a":{"error":[1, "x",{}]},"trace_id":"ffffffffffffffffffffffffffffff01","span_id":"none"` + end},
			resource + ` 2:{1:{1:""} 2:{` + times + ` 2:9 3:"info" 5:{1:""} 6:{1:"a" 2:{6:{1:{1:"error" 2:{5:{1:{3:1} 1:{1:"x"} 1:{6:""}}}}}}}` +
				` 9:ffffffffffffffffffffffffffffff01 6:{1:"span_id" 2:{1:"none"}}` + uid + `}}}`,
		},
		{ // one worker, two loggers, then another worker
			[]string{
				begin + `"info","logger":"load","msg":"1"` + end, begin + `"info","logger":"load","msg":"2"` + end, begin + `"info","logger":"web","msg":"3"` + end,
				strings.Replace(begin+`"info","logger":"web","msg":"4"`+end, "w3", "w4", 1),
			},
			resource + ` 2:{1:{1:"load"} 2:{` + times + ` 2:9 3:"info" 5:{1:"1"}` + uid + `} 2:{` + times + ` 2:9 3:"info" 5:{1:"2"}` + uid + `}}` +
				` 2:{1:{1:"web"} 2:{` + times + ` 2:9 3:"info" 5:{1:"3"}` + uid + `}}}` +
				strings.Replace(resource, "w3", "w4", 1) + ` 2:{1:{1:"web"} 2:{` + times + ` 2:9 3:"info" 5:{1:"4"}` + uid + `}}}`,
		},
	} {
		var r request
		r.reset()
		for _, line := range tt.lines {
			r.add([]byte(line))
		}
		r.finish()
		if got := dump(r.buf); got != tt.want {
			t.Errorf("%s\n got%s\nwant%s", tt.lines, got, tt.want)
		}
	}
}

func TestAttributeKeysAndSizesAreSanitized(t *testing.T) {
	var r request
	r.add([]byte(`{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"","msg":"","host":"a","host.name":"b","%":1,"$":2,"log.record.uid":3,` +
		`"stack":"first` + strings.Repeat("é", 100_000) + `last","app":"etl","worker":"w3","run":"4FK7XQ2LMP","seq":1}`))
	r.finish()
	for _, key := range []string{"host", "host.name", "field_25", "field_24", "field.log.record.uid", "log.record.uid"} {
		if n := bytes.Count(r.buf, protowire.AppendString(nil, key)); n != 1 {
			t.Errorf("%s is sent %d times", key, n)
		}
	}
	if got := dump(r.buf); len(r.buf) > 60_000 || !strings.Contains(got, `"firsté`) || !strings.Contains(got, `élast"`) {
		t.Errorf("the stack is not cut in its middle: %d bytes", len(r.buf))
	}
}

func TestErrFieldMapsToExceptionMessage(t *testing.T) {
	for fields, want := range map[string]string{
		`"err":"cause"`:                 "cause",
		`"err":"other","error":"cause"`: "cause",
		`"err":null`:                    "",
		`"err":"<nil>"`:                 "",
	} {
		var r request
		r.add([]byte(`{"time":"2026-11-21T10:00:00.123456789Z","level":"error","logger":"","msg":"m",` + fields +
			`,"app":"etl","worker":"w3","run":"4FK7XQ2LMP","seq":1}`))
		r.finish()
		var message request
		message.putStringAttr(tagRecordAttribute, "exception.message", []byte(want))
		if bytes.Count(r.buf, []byte("exception.message")) != min(len(want), 1) || bytes.Contains(r.buf, message.buf) != (want != "") ||
			!bytes.Contains(r.buf, protowire.AppendString(nil, "err")) {
			t.Errorf("%s: %s", fields, dump(r.buf))
		}
	}
}

// dumpRequestAt returns the dump of a request with one record, begun at a time since 1970.
func dumpRequestAt(begun time.Duration, recordTime, fields string) string {
	r := request{startedAt: uint64(begun)}
	r.add([]byte(`{"time":"` + recordTime + `T10:00:00.123456789Z","level":"info","logger":"","msg":"m",` + fields +
		`,"app":"etl","worker":"w3","run":"4FK7XQ2LMP","seq":1}`))
	r.finish()
	return dump(r.buf)
}

func TestResentRecordIsIdentical(t *testing.T) {
	first := dumpRequestAt(time.Second, "2026-11-21", `"n":1`)
	if again := dumpRequestAt(time.Hour, "2026-11-21", `"n":1`); first == "" || again != first {
		t.Errorf("sent%s\nthen%s", first, again)
	}
}

func TestTimeOutOfRangeGetsTheExportsClock(t *testing.T) {
	for _, day := range []string{"1969-07-20", "2300-01-01"} {
		if got := dumpRequestAt(time.Hour, day, `"n":1`); !strings.Contains(got, "{11:1970-01-01T01:00:00Z ") {
			t.Errorf("%s: want only the observed time, got%s", day, got)
		}
	}
}

func TestPythonTraceAttributesBecomeIDs(t *testing.T) {
	const (
		trace, span       = "ffffffffffffffffffffffffffffff01", "ffffffffffffff01"
		ownTrace, ownSpan = "ffffffffffffffffffffffffffffff02", "ffffffffffffff02"
		traced            = `"otelSpanID":"` + span + `","otelTraceID":"` + trace + `"`
	)
	for fields, want := range map[string]string{
		traced:                                 " 9:" + trace + " 10:" + span,
		traced + `,"trace_id":"` + trace + `"`: " 9:" + trace + " 10:" + span,
		traced + `,"trace_id":"` + ownTrace + `"`: " 9:" + ownTrace,
		traced + `,"span_id":"` + ownSpan + `"`:   " 10:" + ownSpan + " 9:" + trace,
		traced + `,"trace_id":"request 7"`:        "",
		`"otelSpanID":"0","otelTraceID":"0"`:      "",
	} {
		sent := dumpRequestAt(0, "2026-11-21", fields)
		if got := strings.Join(regexp.MustCompile(` (9|10):\S+`).FindAllString(sent, -1), ""); got != want {
			t.Errorf("%s: got the IDs %q, want %q", fields, got, want)
		}
		if !strings.Contains(sent, `"otelTraceID"`) || !strings.Contains(sent, `"otelSpanID"`) {
			t.Errorf("%s: want the attributes too, got%s", fields, sent)
		}
	}
}
