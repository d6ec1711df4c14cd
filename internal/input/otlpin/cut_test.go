package otlpin

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

func nested(depth int) string {
	return strings.Repeat(`{"kvlistValue":{"values":[{"key":"k","value":`, depth) + `{"intValue":1}` + strings.Repeat(`}]}}`, depth)
}

// wrap returns a field of a protobuf message.
func wrap(at tag, parts ...[]byte) []byte {
	return protowire.AppendBytes(protowire.AppendVarint(nil, uint64(at)), slices.Concat(parts...))
}

func storedOf(t *testing.T, request string) []map[string]any {
	t.Helper()
	body, err := fromJSON([]byte(request))
	if err != nil {
		t.Fatal(err)
	}
	messages, err := converted(body, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	return stored(t, messages)
}

func TestBadRecordIsCutAndMarked(t *testing.T) {
	const good = `{"body":{"stringValue":"good"}}`
	for _, c := range []struct{ members, fault string }{
		{`"traceId":"AAEC=="`, `traceId: not hexadecimal: "AAEC=="`},
		{`"timeUnixNano":-1`, "not nanoseconds"},
		{`"severityNumber":{"a":"}"}`, "severityNumber: not a string"},
		{`"attributes":{}`, "attributes: not an array"},
		{`"attributes":[7]`, "attributes: not a JSON object: 7"},
		{`"attributes":[{"key":"n","value":{"intValue":"x"}}]`, "intValue: not an integer"},
		{`"attributes":[` + strings.Repeat(text("k", "v")+",", 10_000) + text("k", "v") + `]`, "10,000 attributes"},
		{`"attributes":[{"key":"o","value":` + nested(101) + `}]`, "100 deep"},
		{`"attributes":[{"key":"o","value":` + nested(20_000) + `}]`, "100 deep"},
		{`"attributes":[{"key":"o","value":` + nested(100) + `}]`, ""},
		{`"attributes":[{"key":"x","value":{"doubleValue":NaN}},{"key":"s","value":{"stringValue":"` + "\xff\x01" + `\\"}}]`, ""},
	} {
		got := storedOf(t, request("", "", good, `{`+c.members+`,"body":{"stringValue":"bad"}}`, good))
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

func TestBadResourceMarksItsRecordsAlone(t *testing.T) {
	record := wrap(scopesRecords, wrap(recordBody, wrap(valueString, []byte("m"))))
	torn := []byte{0x32, 0x7f}
	messages, err := converted(slices.Concat(
		wrap(requestResources, wrap(resourcesResource, torn), wrap(resourcesScopes, record, record)),
		wrap(requestResources, wrap(resourcesScopes, wrap(scopesScope, torn), record), wrap(resourcesScopes, record, wrap(scopesRecords, torn), record)),
	), 1<<20)
	var marked []bool
	for _, r := range stored(t, messages) {
		marked = append(marked, r[faultKey] != nil)
	}
	if want := []bool{true, true, true, false, true, false}; err != nil || !slices.Equal(marked, want) {
		t.Errorf("%v: marked %v, want %v", err, marked, want)
	}
}

func TestHugeRecordKeepsItsShortFields(t *testing.T) {
	huge := strings.Repeat("x", 3<<20)
	r := storedOf(t, request("", "", `{"severityNumber":9,"body":{"stringValue":"`+huge+`"},"attributes":[`+text("a", huge)+","+text("b", "short")+`]}`))[0]
	if r["truncated"] != true || r["b"] != "short" || r[faultKey] == nil || len(r["a"].(string)) < 100_000 {
		t.Errorf("truncated %v, b %v, fault %v, %d bytes of a", r["truncated"], r["b"], r[faultKey], len(r["a"].(string)))
	}
}

func TestManyResourcesTakeFewRounds(t *testing.T) {
	for _, c := range []struct{ resources, workers, padding, rounds int }{{500, 50, 0, 1}, {8192, 1, 0, 4}, {1024, 1024, 0, 4}, {200, 2, 10_000, 8}} {
		var body []byte
		for i := range c.resources {
			one, _ := fromJSON([]byte(request(text("service.instance.id", fmt.Sprint(i%c.workers)), "",
				fmt.Sprintf(`{"severityNumber":9,"body":{"stringValue":"%d %*s"}}`, i/c.workers, c.padding, ""))))
			body = append(body, one...)
		}
		rounds, records, next := 0, 0, map[any]int{}
		_, err := convert(body, 1<<20, free, func(round []message) error {
			rounds++
			inFlight := map[identity]bool{}
			for _, m := range round {
				inFlight[m.identity] = true
			}
			if len(inFlight) != len(round) {
				t.Errorf("%v: two messages of a worker are in flight", c)
			}
			for _, r := range stored(t, round) {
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
