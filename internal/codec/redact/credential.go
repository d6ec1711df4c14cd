package redact

import (
	"encoding/json"
	"log/slog"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

// WithoutCredentials returns the value of a field with *** for each credential, at any depth. It returns v itself if that has
// none. A credential is a string under a key for which [encode.IsCredentialKey] is true.
func WithoutCredentials(key string, v any) any {
	found := false
	hide := Func(func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.Kind() == slog.KindString && a.Value.String() != "" && encode.IsCredentialKey(a.Key) {
			found = true
			return slog.String(a.Key, "***")
		}
		return a
	})
	a := hide(nil, slog.Attr{Key: key, Value: hide.loggedValue(key, v)})
	if !found {
		return v
	}
	if members, isNested := asRawJSON(a.Value); isNested {
		return json.RawMessage(members)
	}
	return a.Value.String()
}
