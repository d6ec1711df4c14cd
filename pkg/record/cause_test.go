package record_test

import (
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestCause(t *testing.T) {
	for line, want := range map[string]string{
		`{"msg":"m","error":"first"}`:                "first",
		`{"msg":"m","err":"second","error":"first"}`: "first",
		`{"msg":"m","err":"second"}`:                 "second",
		`{"err":{"message":"inner","code":7}}`:       "inner",
		`{"msg":"m","err":"<nil>"}`:                  "",
		`{"msg":"m","err":null}`:                     "",
		`{"msg":"m","err":0.0132}`:                   "",
		`{"msg":"m","errors":"3","db":{"err":"x"}}`:  "",
	} {
		r, err := record.Parse([]byte(line))
		if err != nil || r.Cause() != want {
			t.Errorf("%s: %q, %v; want %q", line, r.Cause(), err, want)
		}
	}
}
