package otlpin

import (
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"

	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/internal/handler/otlp"
)

func TestExportRoundTripPreservesFields(t *testing.T) {
	lines := []string{
		`{"time":"2026-11-21T10:00:00.123456789Z","level":"panic","logger":"etl.load","msg":"ERROR {\"a\":1}","rows":120,"ratio":0.25,"o":{"a":[1,null,"x"]},"host":"h","pid":7,` +
			`"trace_id":"5b8efff798038103d269b633813fc60c","span_id":"short","error_type":"KeyError","fields.time":"t","error":"no","stack":"a\nb","caller":"load/load.go:88"`,
		`{"time":"1969-07-20T20:17:40.000000000Z","level":"trace","logger":"","msg":"","big":18446744073709551615,"deep":{"n":[-99999999999999999999]},"%":1,"":2,"log.record.uid":"u","logbraid.exact":3`,
		`{"time":"2026-11-21T10:00:00.000000000Z","level":"warn","logger":"l","msg":"m","err":"cause","exception.type":"T","error_type":"U","host.name":"a","host":"b","message":"other","ts":1`,
	}
	var got []map[string]any
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := readBody(r, noReserve)
		messages, malformed := convertAll(body, 1<<20)
		if err != nil || malformed != nil {
			t.Error(err, malformed)
		}
		got = storedRecords(t, messages)
	}))
	var sent [][]byte
	for _, line := range lines {
		sent = append(sent, []byte(line+`,"app":"etl","worker":"w3","run":"4fK9xQ2LmP","seq":1}`))
	}
	sink := otlp.NewSink(export.Endpoint{URL: server.URL})
	_, err := sink.Send(t.Context(), sent)
	sink.Close()
	server.Close()
	if err != nil || len(got) != len(lines) {
		t.Fatalf("%d records, %v", len(got), err)
	}
	for i, line := range lines {
		want := parseRecord(t, line+`,"app":"etl","worker":"w3","foreign":true}`)
		if _, own := want["log.record.uid"]; own {
			want["log.record.uid#2"] = "4fK9xQ2LmP-1"
		} else {
			want["log.record.uid"] = "4fK9xQ2LmP-1"
		}
		if !reflect.DeepEqual(got[i], want) {
			t.Errorf("\n got %v\nwant %v", got[i], want)
		}
	}
}
