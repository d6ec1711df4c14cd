package canary

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
)

// shapes are the formats that make a secret of a canary.
var shapes = map[string]string{
	"word":   "tok_%s",
	"bearer": "Bearer %s",
	"spaces": "open sesame %s",
	"quotes": `say "it" %s`,
	"PEM":    "-----BEGIN KEY-----\n%s\n-----END KEY-----",
	"URL":    "https://app:pw@db.invalid/?sig=%s",
}

// SecretPattern matches a secret of any shape, but only while it is whole.
var SecretPattern = regexp.MustCompile(
	`tok_\w+|Bearer \w+|open sesame \w+|say "it" \w+|(?s)-----BEGIN.*?END KEY-----|https://app:pw@\S+`)

// A Token is a secret by its type.
type Token string

// A Login has a secret by its key. Note holds another one, so that a pattern also changes the struct.
type Login struct {
	Note     string
	Password string `json:"password"`
}

// In encoding/json, the outer field of a publicLogin replaces the embedded password.
type publicLogin struct {
	Login
	Omit *struct{} `json:"password,omitempty"`
}

type account struct {
	APIKey Token `json:"api_key" masq:"secret"`
}

type authError struct{ Key Token }

func (e *authError) Error() string { return "refused " + string(e.Key) }

// values put a secret into an attribute.
var values = map[string]func(secret string) slog.Attr{
	"string":         func(s string) slog.Attr { return slog.String("password", s) },
	"logger name":    func(s string) slog.Attr { return slog.String("logger", s) },
	"named type":     func(s string) slog.Attr { return slog.Any("v", Token(s)) },
	"struct":         func(s string) slog.Attr { return slog.Any("v", Login{Note: "tok_other", Password: s}) },
	"tagged struct":  func(s string) slog.Attr { return slog.Any("v", account{Token(s)}) },
	"shadowed field": func(s string) slog.Attr { return slog.Any("v", publicLogin{Login: Login{Password: s}}) },
	"map":            func(s string) slog.Attr { return slog.Any("v", map[string]any{"password": s}) },
	"http.Header":    func(s string) slog.Attr { return slog.Any("v", http.Header{"Authorization": {s}}) },
	"url.URL":        func(s string) slog.Attr { return slog.Any("v", &url.URL{Host: "a.invalid", RawQuery: "k=" + s}) },
	"error":          func(s string) slog.Attr { return slog.Any("error", errors.New("refused "+s)) },
	"wrapped error":  func(s string) slog.Attr { return slog.Any("error", fmt.Errorf("call: %w", &authError{Token(s)})) },
}

// texts are the formats that put a secret into a message.
var texts = map[string]string{
	"prose":        "sent %s today",
	"pair":         "sent password=%s today",
	"quoted pair":  "sent password=%q today",
	"JSON":         `sent {"password":%q}`,
	"leveled line": "ERROR: sent %s",
	"logfmt":       "level=info msg=sent password=%s",
	"query string": "GET /?user=ada&password=%s",
}
