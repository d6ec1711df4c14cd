package decode

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
	"time"
)

func messages(t *testing.T, payload string) (all []string) {
	for body := range Foreign([]byte(payload), time.Unix(1e9, 0)) {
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

func TestForeign(t *testing.T) {
	const a, b = `{"msg":"a"}`, `{"msg":"b"}`
	const pretty = "{\n  \"msg\": \"a\",\n  \"rows\": [\n{\"n\":1}\n]\n}\n"
	for payload, want := range map[string][]string{
		"":                                 {""},
		a:                                  {"a"},
		a + "\n" + b + "\n":                {"a", "b"},
		"\ufeff" + a + "\r\n\r\n" + b:      {"a", "b"},
		a + "\n{\"msg\":\n" + b:            {"a", `{"msg":`, "b"},
		"torn\n" + a + "\n" + b:            {"torn", "a", "b"},
		pretty:                             {"a"},
		pretty + pretty:                    {"a", "a"},
		"[" + pretty + "," + b + `,"c",4]`: {"a", "b", "c", "4"},
		"[]":                               nil,
		"[1,2]":                            {"[1,2]"},
		"[" + a + ",":                      {"[" + a + ","},
		"[main] up":                        {"[main] up"},
		"Traceback:\n  line 1\nKeyError":   {"Traceback:\n  line 1\nKeyError"},
		"response was\n" + a:               {"response was\n" + a},
	} {
		if got := messages(t, payload); !slices.Equal(got, want) {
			t.Errorf("%q gives %q, want %q", payload, got, want)
		}
	}
}
