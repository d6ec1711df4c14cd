package encode

import (
	"encoding/json"
	"testing"
)

type (
	embedsRaw        struct{ json.RawMessage }
	embedsRawPointer struct{ *json.RawMessage }
	embedsRawDeeply  struct{ embedsRaw }
	masksRaw         struct{ json.RawMessage }
)

func (masksRaw) String() string { return `{"password":"***"}` }

func TestRawJSONKeepsItsKeys(t *testing.T) {
	for _, raw := range []json.RawMessage{[]byte(`{"a": [1, "x"]}`), []byte(`{}`), []byte(`"x"`), nil} {
		for _, v := range []any{
			raw, &raw, []json.RawMessage{raw}, map[string]any{"k": raw}, twoValues{raw, &raw},
			embedsRaw{raw}, &embedsRaw{raw}, embedsRawPointer{&raw}, []embedsRawDeeply{{embedsRaw{raw}}},
		} {
			want := plainJSON(t, v)
			if plain, asText := string(AppendValue(nil, v)), string(AppendValueAsText(nil, v)); plain != want || asText != want {
				t.Errorf("%T: got %s, and as text %s; want %s", v, plain, asText, want)
			}
		}
	}
}

func TestOwnStringMethodMasksEmbeddedRawJSON(t *testing.T) {
	v := masksRaw{[]byte(`{"password":"s3cret"}`)}
	if got, want := string(AppendValueAsText(nil, v)), `"{\"password\":\"***\"}"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
