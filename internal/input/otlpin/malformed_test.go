package otlpin

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func nestedValue(depth int) string {
	return strings.Repeat(`{"kvlistValue":{"values":[{"key":"k","value":`, depth) + `{"intValue":1}` + strings.Repeat(`}]}}`, depth)
}

// protoField returns a field of a protobuf message.
func protoField(at tag, parts ...[]byte) []byte {
	return protowire.AppendBytes(protowire.AppendVarint(nil, uint64(at)), slices.Concat(parts...))
}

func convertJSON(t *testing.T, request string) []map[string]any {
	t.Helper()
	body, err := fromJSON([]byte(request))
	testutil.Must(t, err)
	messages, err := convertAll(body, 1<<20)
	testutil.Must(t, err)
	return storedRecords(t, messages)
}

func TestBadRecordIsTruncatedAndFlagged(t *testing.T) {
	const good = `{"body":{"stringValue":"good"}}`
	for _, c := range []struct{ members, fault string }{
		{`"traceId":"AAEC=="`, `traceId: not hexadecimal: "AAEC=="`},
		{`"timeUnixNano":-1`, "not nanoseconds"},
		{`"severityNumber":{"a":"}"}`, "severityNumber: not a string"},
		{`"attributes":{}`, "attributes: not an array"},
		{`"attributes":[7]`, "attributes: not a JSON object: 7"},
		{`"attributes":[{"key":"n","value":{"intValue":"x"}}]`, "intValue: not an integer"},
		{`"attributes":[` + strings.Repeat(stringAttr("k", "v")+",", 10_000) + stringAttr("k", "v") + `]`, "10,000 attributes"},
		{`"attributes":[{"key":"o","value":` + nestedValue(101) + `}]`, "100 deep"},
		{`"attributes":[{"key":"o","value":` + nestedValue(20_000) + `}]`, "100 deep"},
		{`"attributes":[{"key":"o","value":` + nestedValue(100) + `}]`, ""},
		{`"attributes":[{"key":"x","value":{"doubleValue":NaN}},{"key":"s","value":{"stringValue":"` + "\xff\x01" + `\\"}}]`, ""},
	} {
		got := convertJSON(t, request("", "", good, `{`+c.members+`,"body":{"stringValue":"bad"}}`, good))
		if len(got) != 3 {
			t.Fatalf("%.60s: %d records", c.members, len(got))
		}
		for i, r := range got {
			fault, _ := r[faultKey].(string)
			bad := i == 1 && c.fault != ""
			if r["msg"] != []string{"good", "bad", "good"}[i] || (fault != "") != bad || bad && !strings.Contains(fault, c.fault) {
				t.Errorf("%.60s: record %d: msg %v, fault %q", c.members, i, r["msg"], fault)
			}
		}
	}
}

func TestBadResourceFlagsOnlyItsRecords(t *testing.T) {
	record := protoField(tagLogRecords, protoField(tagRecordBody, protoField(tagValueString, []byte("m"))))
	torn := []byte{0x32, 0x7f}
	messages, err := convertAll(slices.Concat(
		protoField(tagRequestResources, protoField(tagResource, torn), protoField(tagScopeLogs, record, record)),
		protoField(tagRequestResources, protoField(tagScopeLogs, protoField(tagScope, torn), record), protoField(tagScopeLogs, record, protoField(tagLogRecords, torn), record)),
	), 1<<20)
	var marked []bool
	for _, r := range storedRecords(t, messages) {
		marked = append(marked, r[faultKey] != nil)
	}
	if want := []bool{true, true, true, false, true, false}; err != nil || !slices.Equal(marked, want) {
		t.Errorf("%v: marked %v, want %v", err, marked, want)
	}
}

func TestHugeRecordKeepsItsShortFields(t *testing.T) {
	huge := strings.Repeat("x", 3<<20)
	r := convertJSON(t, request("", "", `{"severityNumber":9,"body":{"stringValue":"`+huge+`"},"attributes":[`+stringAttr("a", huge)+","+stringAttr("b", "short")+`]}`))[0]
	if r["truncated"] != true || r["b"] != "short" || r[faultKey] == nil || len(r["a"].(string)) < 100_000 {
		t.Errorf("truncated %v, b %v, fault %v, %d bytes of a", r["truncated"], r["b"], r[faultKey], len(r["a"].(string)))
	}
}

func TestManyResourcesAreBatched(t *testing.T) {
	for _, c := range []struct{ resources, workers, padding, rounds int }{{500, 50, 0, 1}, {8192, 1, 0, 4}, {1024, 1024, 0, 4}, {200, 2, 10_000, 8}} {
		var body []byte
		for i := range c.resources {
			one, _ := fromJSON([]byte(request(stringAttr("service.instance.id", fmt.Sprint(i%c.workers)), "",
				fmt.Sprintf(`{"severityNumber":9,"body":{"stringValue":"%d %*s"}}`, i/c.workers, c.padding, ""))))
			body = append(body, one...)
		}
		rounds, records, next := 0, 0, map[any]int{}
		_, err := convertAndSend(body, 1<<20, noReserve, func(round []natsMessage) error {
			rounds++
			inFlight := map[identity]bool{}
			for _, m := range round {
				inFlight[m.identity] = true
			}
			if len(inFlight) != len(round) {
				t.Errorf("%v: two messages of a worker are in flight", c)
			}
			for _, r := range storedRecords(t, round) {
				if !strings.HasPrefix(r["msg"].(string), fmt.Sprint(next[r["worker"]], " ")) {
					t.Fatalf("%v: record %d of worker %v is %.10q", c, next[r["worker"]], r["worker"], r["msg"])
				}
				next[r["worker"]]++
				records++
			}
			return nil
		})
		if err != nil || records != c.resources || rounds > c.rounds {
			t.Errorf("%v: %d records in %d rounds, %v", c, records, rounds, err)
		}
	}
}
