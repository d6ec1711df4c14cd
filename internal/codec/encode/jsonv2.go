package encode

import (
	"encoding"
	"encoding/json"
	"reflect"
	"strings"
	"sync"
)

// encoding/json also calls MarshalJSONTo and AppendText, and follows the tag option embed, unless the program is built with
// GOEXPERIMENT=nojsonv2. This file asks the package itself whether it does, because the build tag that says so belongs to an
// experiment, and will disappear with it.

var usesJSONv2 = sync.OnceValue(func() bool {
	text, _ := json.Marshal(appenderProbe{})
	return string(text) != "{}"
})

type appenderProbe struct{}

func (appenderProbe) AppendText(b []byte) ([]byte, error) { return b, nil }

// callsMarshalJSONTo reports whether encoding/json calls that method of t. Under nojsonv2, jsontext cannot be imported.
func callsMarshalJSONTo(t reflect.Type) bool {
	method, has := t.MethodByName("MarshalJSONTo") // a name that is not constant would make the linker keep every method
	return has && strings.HasSuffix(method.Type.String(), " *jsontext.Encoder) error") && usesJSONv2()
}

// callsAppendText reports whether encoding/json calls that method of t.
func callsAppendText(t reflect.Type) bool {
	return implements[encoding.TextAppender](t) && usesJSONv2()
}
