package redact

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"testing"
)

func hideByType(_ []string, a slog.Attr) slog.Attr {
	switch v := a.Value.Any().(type) {
	case login:
		return slog.Group(a.Key, "user", v.User, "password", v.Password)
	case omitted:
		return slog.Attr{}
	case bailout:
		panic(v)
	case error:
		if request, ok := errors.AsType[*url.Error](v); ok {
			return slog.String(a.Key, request.Op)
		}
	}
	return a
}

func TestPanicTextPassesBothRules(t *testing.T) {
	rules := Rules{Original: hideByType, Func: replacing("password", "***")}
	for _, c := range []struct {
		value any
		want  string
	}{
		{login{User: "ada", Password: "s3cret", token: "s3cret"}, `(redact.login) {"user":"ada","password":"***"}`},
		{fmt.Errorf("fetch: %w", &url.Error{Op: "Get", URL: "s3cret", Err: io.EOF}), "Get"},
		{&url.Error{URL: "s3cret", Err: io.EOF}, removedText},
		{omitted{"s3cret"}, removedText},
		{bailout{reason: "s3cret"}, removedText},
	} {
		if got := rules.PanicText(c.value); got != "panic: "+c.want {
			t.Errorf("%T: got %q, want %q", c.value, got, "panic: "+c.want)
		}
	}
	for _, v := range []any{"", "no table", float32(0.1), []string{"a"}, io.EOF, valuerError{io.EOF}, hiddenKey("s3cret")} {
		if got, want := rules.PanicText(v), rules.Func.PanicText(v); got != want {
			t.Errorf("%T, which the rule leaves alone: got %q, want %q", v, got, want)
		}
	}
}
