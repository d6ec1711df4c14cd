//go:build unix && goexperiment.jsonv2

package secrets

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"log/slog"
	"strings"
	"testing"
)

type (
	streamedToken string
	appendedKey   string
	streamedLogin struct{ User, Password string }
)

func (streamedToken) MarshalJSONTo(e *jsontext.Encoder) error   { return json.MarshalEncode(e, "***") }
func (appendedKey) AppendText(b []byte) ([]byte, error)         { return append(b, "***"...), nil }
func (l streamedLogin) MarshalJSONTo(e *jsontext.Encoder) error { return json.MarshalEncode(e, l.User) }

func TestValuesMaskThemselvesByTheMethodsOfJSONv2(t *testing.T) {
	for name, s := range map[string]sample{
		"MarshalJSONTo": {streamedToken(secret), secret, "***"},
		"AppendText":    {appendedKey(secret), secret, "***"},
		"a struct":      {streamedLogin{"ada", secret}, secret, "ada"},
		"nested":        {map[string]any{"a": []streamedToken{secret}, "b": struct{ K appendedKey }{secret}}, secret, `"K":"***"`},
	} {
		t.Run(name, func(t *testing.T) {
			var stock strings.Builder
			slog.New(slog.NewJSONHandler(&stock, nil)).Info("", "v", s.value)
			if strings.Contains(stock.String(), secret) {
				t.Fatalf("slog's JSON handler shows the secret: %s", &stock)
			}
			s.checkHidden(t)
		})
	}
}
