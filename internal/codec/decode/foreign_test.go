package decode

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
	"time"
)

func messages(t *testing.T, payload string) (all []string) {
	for body := range ForeignRecords([]byte(payload), time.Unix(1e9, 0)) {
		var r struct {
			Msg     string `json:"msg"`
			Foreign bool   `json:"foreign"`
		}
		if err := json.Unmarshal([]byte(string(body)+"}"), &r); err != nil || !r.Foreign || bytes.ContainsRune(body, '\n') {
			t.Fatalf("%q gives %q: %v", payload, body, err)
		}
		all = append(all, r.Msg)
	}
	return all
}

func TestForeignPayloadIsSplitIntoRecords(t *testing.T) {
	const a, b = `{"msg":"a"}`, `{"msg":"b"}`
	const nan = `{"msg":"NaN","loss":NaN,"range":[-Infinity,Infinity]}`
	const pretty = "{\n  \"msg\": \"a\",\n  \"rows\": [\n{\"n\":1}\n]\n}\n"
	for payload, want := range map[string][]string{
		"":                                   {""},
		a:                                    {"a"},
		a + "\n" + b + "\n":                  {"a", "b"},
		"\ufeff" + a + "\r\n\r\n" + b:        {"a", "b"},
		a + "\n{\"msg\":\n" + b:              {"a", `{"msg":`, "b"},
		"torn\n" + a + "\n" + b:              {"torn", "a", "b"},
		pretty:                               {"a"},
		pretty + pretty:                      {"a", "a"},
		"[" + pretty + "," + b + `,"c",4]`:   {"a", "b", "c", "4"},
		nan + "\n" + nan:                     {"NaN", "NaN"},
		nan + "\ntorn\n" + nan:               {"NaN", "torn", "NaN"},
		"[ " + a + " , " + nan + `, "NaN" ]`: {"a", "NaN", "NaN"},
		"[" + a + "] and more":               {"[" + a + "] and more"},
		"[" + a + ",]":                       {"[" + a + ",]"},
		"[" + a + "}":                        {"[" + a + "}"},
		"[":                                  {"["},
		"[]":                                 nil,
		"[1,2]":                              {"[1,2]"},
		"[" + a + ",":                        {"[" + a + ","},
		"[main] up":                          {"[main] up"},
		"Traceback:\n  line 1\nKeyError":     {"Traceback:\n  line 1\nKeyError"},
		"response was\n" + a:                 {"response was\n" + a},
	} {
		if got := messages(t, payload); !slices.Equal(got, want) {
			t.Errorf("%q gives %q, want %q", payload, got, want)
		}
	}
}

func TestIsServerReply(t *testing.T) {
	for payload, want := range map[string]bool{
		`{"stream":"LOGS","seq":17,"duplicate":true}`:                                                            true,
		`{"error":{"code":503,"err_code":10077,"description":"maximum bytes exceeded"},"stream":"LOGS","seq":0}`: true,
		`{"stream":"orders","seq":1,"msg":"a"}`:                                                                  false,
		`{"error":"timeout","stream":"stderr"}`:                                                                  false,
		`{"stream":"orders","seq":1}` + "\n" + `{"msg":"b"}`:                                                     false,
	} {
		if got := IsServerReply(nil, []byte(payload)); got != want {
			t.Errorf("%s: %v", payload, got)
		}
	}
}
