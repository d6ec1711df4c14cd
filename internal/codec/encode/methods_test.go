package encode

import (
	"io"
	"net/netip"
	"testing"
)

type (
	appendedString  string
	appendedPointer struct{ Secret string }
	bothTexts       struct{ netip.Addr }
)

func (appendedString) AppendText(b []byte) ([]byte, error)   { return append(b, "***"...), nil }
func (*appendedPointer) AppendText(b []byte) ([]byte, error) { return append(b, "***"...), nil }
func (bothTexts) AppendText(b []byte) ([]byte, error)        { return append(b, "appended"...), nil }

// valuesWithNewerMethods have methods that encoding/json calls with one Go, and ignores with another.
var valuesWithNewerMethods = []any{
	appendedString("x"), []appendedString{"x"}, map[appendedString]appendedString{"key": "x"}, bothTexts{netip.IPv6Loopback()},
	appendedPointer{"x"}, &appendedPointer{"x"}, []appendedPointer{{"x"}}, (*appendedPointer)(nil),
	struct{ P appendedPointer }{}, &struct{ P appendedPointer }{},
}

type ownMethod struct {
	Token string `logbraid:"secret"`
}

func (ownMethod) MarshalJSONTo(io.Writer) error { return nil }

func TestMarshalJSONToWithAnotherSignatureIsIgnored(t *testing.T) {
	checkHiding(t, map[string]hidingCase{"for a writer": {ownMethod{"x"}, `{"Token":"!HIDDEN"}`}})
}
