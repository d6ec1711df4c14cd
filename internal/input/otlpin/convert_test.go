package otlpin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/decode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

func noReserve(int) error { return nil }

// convertAll returns all messages of a request.
func convertAll(request []byte, maxMessage int) (messages []natsMessage, err error) {
	_, err = convertAndSend(request, maxMessage, noReserve, func(round []natsMessage) error {
		messages = append(messages, round...)
		return nil
	})
	return messages, err
}

// storedRecords returns the records as the collector writes them, with app and worker.
func storedRecords(t testing.TB, messages []natsMessage) (records []map[string]any) {
	t.Helper()
	for _, m := range messages {
		for body := range decode.ForeignRecords(m.lines, time.Time{}) {
			r := parseRecord(t, string(body)+"}")
			r["app"], r["worker"] = m.app, m.worker
			records = append(records, r)
		}
	}
	return records
}

func parseRecord(t testing.TB, line string) (r map[string]any) {
	t.Helper()
	d := json.NewDecoder(strings.NewReader(line))
	d.UseNumber()
	if err := d.Decode(&r); err != nil {
		t.Fatalf("%v: %s", err, line)
	}
	return r
}

func request(resource, scope string, records ...string) string {
	return fmt.Sprintf(`{"resourceLogs":[{"scopeLogs":[{"logRecords":[%s],"scope":{"name":%q}}],"resource":{"attributes":[%s]}}]}`,
		strings.Join(records, ","), scope, resource)
}

func stringAttr(key, value string) string {
	return fmt.Sprintf(`{"key":%q,"value":{"stringValue":%q}}`, key, value)
}

const timeMember = `"timeUnixNano":"1700000000123456789"`

var conversions = []struct{ name, request, want string }{
	{"names, severity, ids and values",
		request(stringAttr("service.name", "shop")+","+stringAttr("service.instance.id", "i1")+","+stringAttr("host.name", "h")+","+stringAttr("telemetry.sdk.name", "x"), "orders",
			`{`+timeMember+`,"severityNumber":18,"body":{"stringValue":"failed"},"traceId":"5B8EFFF798038103D269B633813FC60C","spanId":"0000000000000000","future":[1],"attributes":[`+
				stringAttr("exception.type", "IOException")+","+stringAttr("exception.message", "full")+","+stringAttr("exception.stacktrace", "a\nb")+`,
				{"key":"id","value":{"intValue":"9007199254740993"}},{"key":"n","value":{"intValue":1e3}},{"key":"x","value":{"doubleValue":"NaN"}},
				{"key":"o","value":{"kvlistValue":{"values":[{"key":"l","value":{"arrayValue":{"values":[{"boolValue":true},{},{"bytesValue":"aGk="}]}}}]}}}]}`),
		`{"time":"2023-11-14T22:13:20.123456789Z","level":"error","logger":"orders","msg":"failed","error_type":"IOException","error":"full","stack":"a\nb",
		"id":9007199254740993,"n":1000,"x":"NaN","o":{"l":[true,null,"aGk="]},"host":"h","trace_id":"5b8efff798038103d269b633813fc60c","app":"shop","worker":"i1"}`},
	{"a resource's command line is left out",
		request(strings.Join([]string{
			stringAttr("process.executable.name", "node"), stringAttr("process.command_line", "app.js --password=x"),
			`{"key":"process.command_args","value":{"arrayValue":{"values":[{"stringValue":"--password=x"}]}}}`,
			stringAttr("container.command_args", "--password=x"), stringAttr("container.command_line", "app --password=x"),
		}, ","), "", `{`+timeMember+`,"body":{"stringValue":"m"}}`),
		`{"time":"2023-11-14T22:13:20.123456789Z","level":"info","logger":"","msg":"m","process.executable.name":"node","app":"unknown_service","worker":"otlp"}`},
	{"a line from a file",
		request(stringAttr("host.name", "h"), "", `{"observedTimeUnixNano":1700000000123456789,"body":{"stringValue":"{\"level\":\"warn\",\"msg\":\"slow\",\"ms\":812}"},"attributes":[`+stringAttr("log.file.name", "a.log")+`]}`),
		`{"time":"2023-11-14T22:13:20.123456789Z","level":"warn","logger":"","msg":"slow","ms":812,"log.file.name":"a.log","host":"h","app":"unknown_service","worker":"h"}`},
	{"a map as body, a severity in words, the caller",
		request("", "s", `{`+timeMember+`,"severityText":"WARNING","body":{"kvlistValue":{"values":[`+stringAttr("message", "m")+","+stringAttr("err", "no")+`]}},"attributes":[`+
			stringAttr("code.file.path", "/src/a/b.py")+`,{"key":"code.line.number","value":{"intValue":7}}]}`),
		`{"time":"2023-11-14T22:13:20.123456789Z","level":"warn","logger":"s","msg":"m","err":"no","code.file.path":"/src/a/b.py","code.line.number":7,"caller":"a/b.py:7","app":"unknown_service","worker":"otlp"}`},
	{"a caller that names no file",
		request("", "s", `{`+timeMember+`,"body":{"stringValue":"m"},"attributes":[`+stringAttr("caller", "spiffe://prod/sa/api")+`]}`),
		`{"time":"2023-11-14T22:13:20.123456789Z","level":"info","logger":"s","msg":"m","fields.caller":"spiffe://prod/sa/api","caller":"sa/api","app":"unknown_service","worker":"otlp"}`},
	{"logbraid's names and keys",
		request(stringAttr("service.name", "logbraid")+","+stringAttr("service.instance.id", "collector"), "logbraid",
			`{`+timeMember+`,"severityNumber":17,"body":{"stringValue":"records lost"},"attributes":[`+stringAttr("run", "R")+","+stringAttr("Logger", "logbraid")+","+stringAttr("app", "other")+`]}`),
		`{"time":"2023-11-14T22:13:20.123456789Z","level":"error","logger":"otlp.logbraid","msg":"records lost","fields.run":"R","Logger":"logbraid","fields.app":"other",
		"service.name":"logbraid","app":"otlp.logbraid","worker":"collector"}`},
	{"logbraid's logger in a line",
		request("", "", `{`+timeMember+`,"body":{"stringValue":"{\"logger\":\"logbraid\",\"msg\":\"records dropped\"}"}}`),
		`{"time":"2023-11-14T22:13:20.123456789Z","level":"info","logger":"","msg":"{\"logger\":\"logbraid\",\"msg\":\"records dropped\"}","app":"unknown_service","worker":"otlp"}`},
}

func TestConvertProducesNativeRecords(t *testing.T) {
	for _, c := range conversions {
		body, err := fromJSON([]byte(c.request))
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		messages, err := convertAll(body, 1<<20)
		want := parseRecord(t, c.want)
		want["foreign"] = true
		if got := storedRecords(t, messages); err != nil || len(got) != 1 || !reflect.DeepEqual(got[0], want) {
			t.Errorf("%s: %v\n got %v\nwant %v", c.name, err, got, want)
		}
	}
}

func TestMapBodyWithoutSeverityHasItsOwnLevel(t *testing.T) {
	for _, c := range []struct {
		severity       int
		member         string
		level, keptKey string
	}{
		{0, stringAttr("level", "error"), "error", "fields.level"},
		{0, stringAttr("levelname", "WARNING"), "warn", "levelname"},
		{0, `{"key":"level","value":{"intValue":50}}`, "error", "fields.level"}, // pino
		{0, stringAttr("level", "gold"), "info", "fields.level"},
		{5, stringAttr("level", "error"), "debug", "fields.level"},
	} {
		body := `{"kvlistValue":{"values":[` + c.member + "," + stringAttr("msg", "m") + `]}}`
		got := convertJSON(t, request("", "", fmt.Sprintf(`{"severityNumber":%d,"body":%s}`, c.severity, body)))[0]
		if got["level"] != c.level || got["msg"] != "m" || got[c.keptKey] == nil {
			t.Errorf("severity %d, %s: got %v, want level %s and the field %s", c.severity, c.member, got, c.level, c.keptKey)
		}
	}
}

func TestRepeatedAttributeMeansItsLastValue(t *testing.T) {
	attributes := `{"attributes":[` + stringAttr("part", "api") + "," + stringAttr("part", "db") + `]}`
	got := convertJSON(t, request(stringAttr("part", "resource"), "", attributes))[0]
	if got["part"] != "db" || got["part#2"] != "api" || got["part#3"] != "resource" {
		t.Errorf("got %v, want part=db, part#2=api and part#3=resource", got)
	}
}

func TestConvertSplitsAtMaxPayloadInOrder(t *testing.T) {
	var records []string
	for i := range 100 {
		records = append(records, fmt.Sprintf(`{"severityNumber":9,"body":{"stringValue":"%d %s"}}`, i, strings.Repeat("x", i*i)))
	}
	body, _ := fromJSON([]byte(request("", "", records...)))
	messages, err := convertAll(body, 2000)
	for _, m := range messages {
		if len(m.lines) > 2000 {
			t.Errorf("a message of %d bytes", len(m.lines))
		}
	}
	got := storedRecords(t, messages)
	if err != nil || len(got) != 100 {
		t.Fatalf("%d records, %v", len(got), err)
	}
	for i, r := range got {
		if !strings.HasPrefix(r["msg"].(string), fmt.Sprint(i, " ")) {
			t.Errorf("record %d is %.20q", i, r["msg"])
		}
	}
}

// Any input is either refused, or becomes valid lines that cannot pass for logbraid's own records.
func FuzzRequest(f *testing.F) {
	for _, c := range conversions {
		body, _ := fromJSON([]byte(c.request))
		f.Add([]byte(c.request), true)
		f.Add(body, false)
	}
	f.Fuzz(func(t *testing.T, body []byte, isJSON bool) {
		var err error
		if isJSON {
			valid := json.Valid(body)
			body, err = fromJSON(body)
			if err != nil && valid && strings.Contains(err.Error(), ": expected ") {
				t.Fatalf("valid JSON: %v", err)
			}
			if err != nil {
				return
			}
		}
		messages, err := convertAll(body, 4096)
		if err != nil {
			return
		}
		for _, m := range messages {
			sent, written := 0, 0
			for line := range bytes.Lines(m.lines) {
				sent++
				if err := jsonline.Validate(bytes.TrimSuffix(line, []byte("\n"))); err != nil {
					t.Fatalf("%v: %q", err, line)
				}
			}
			for line := range decode.ForeignRecords(m.lines, time.Time{}) {
				written++
				if head, ok := jsonline.ScanHead(line); !ok || string(head.Logger) == "logbraid" || m.app == "logbraid" {
					t.Fatalf("app %q: %q", m.app, line)
				}
			}
			if sent != written || len(m.lines) > 4096 {
				t.Fatalf("%d lines are %d records: %q", sent, written, m.lines)
			}
		}
	})
}

// BenchmarkRecord measures the cost of a record in the input and in the collector's parser.
func BenchmarkRecord(b *testing.B) {
	record := `{` + timeMember + `,"severityNumber":9,"body":{"stringValue":"request served"},"traceId":"5B8EFFF798038103D269B633813FC60C","attributes":[` +
		stringAttr("route", "/api/orders/17") + "," + stringAttr("method", "GET") + "," + stringAttr("user", "u7") + "," + stringAttr("log.record.uid", "4fK9xQ2LmP-1") +
		`,{"key":"status","value":{"intValue":200}},{"key":"ms","value":{"doubleValue":3.25}}]}`
	body, _ := fromJSON([]byte(request(stringAttr("service.name", "shop"), "http", slices.Repeat([]string{record}, 500)...)))
	for range b.N/500 + 1 {
		messages, _ := convertAll(body, 1<<20)
		for _, m := range messages {
			for range decode.ForeignRecords(m.lines, time.Time{}) {
			}
		}
	}
}
