//go:build goexperiment.jsonv2

package encode

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"strings"
	"testing"
)

type (
	streamedString  string
	streamedPointer struct{ Secret string }
	streamedBoth    struct{ marshaler }
	streamedText    struct{ appendedString }
	streamedError   struct{ error }
	streamedLive    struct{ F func() }
	streamedBy      func() error
)

func writeMask(e *jsontext.Encoder) error { return e.WriteValue([]byte(`["***"]`)) }

func (streamedString) MarshalJSONTo(e *jsontext.Encoder) error   { return writeMask(e) }
func (*streamedPointer) MarshalJSONTo(e *jsontext.Encoder) error { return writeMask(e) }
func (streamedBoth) MarshalJSONTo(e *jsontext.Encoder) error     { return writeMask(e) }
func (streamedText) MarshalJSONTo(e *jsontext.Encoder) error     { return writeMask(e) }
func (streamedError) MarshalJSONTo(e *jsontext.Encoder) error    { return writeMask(e) }
func (streamedLive) MarshalJSONTo(e *jsontext.Encoder) error     { return writeMask(e) }
func (f streamedBy) MarshalJSONTo(*jsontext.Encoder) error       { return f() }

func TestMarshalJSONToMatchesEncodingJSON(t *testing.T) {
	for _, v := range []any{
		streamedString("x"), map[streamedString]streamedString{"key": "x"}, streamedBoth{marshaler{`"x"`}}, streamedText{"x"},
		streamedPointer{"x"}, &streamedPointer{"x"}, []streamedPointer{{"x"}}, (*streamedPointer)(nil),
		[]error{streamedError{errors.New("x")}}, twoValues{new("shown"), streamedLive{}}, new(json.Number("8")),
	} {
		if got, want := string(AppendValue(nil, v)), plainJSON(t, v); got != want {
			t.Errorf("%T: got %s, want %s", v, got, want)
		}
	}
}

func TestMarshalJSONToThatFailsCostsOnlyItsValue(t *testing.T) {
	for want, method := range map[string]streamedBy{
		`[1,"!ERROR: `:    func() error { return errors.New("no") },
		`[1,"!PANIC: no"`: func() error { panic("no") },
	} {
		got := string(AppendValue(nil, []any{1, method, 2}))
		if !strings.HasPrefix(got, want) || !strings.HasSuffix(got, `",2]`) {
			t.Errorf("got %s, want %s and the last element", got, want)
		}
	}
}
