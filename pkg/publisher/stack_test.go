package publisher

import (
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// framedError is like an error of github.com/pkg/errors.
type framedError struct{ pcs []uintptr }

func failInLoad() error {
	pcs := make([]uintptr, 8)
	return &framedError{pcs[:runtime.Callers(1, pcs)]}
}

func (e *framedError) Error() string              { return "no such table" }
func (e *framedError) StackTrace() []uintptr      { return e.pcs }
func (e *framedError) Format(f fmt.State, _ rune) { fmt.Fprint(f, "no such table") }

// verboseError has only %+v, like an error of golang.org/x/xerrors.
type verboseError struct{ msg, details string }

func (e verboseError) Error() string              { return e.msg }
func (e verboseError) Format(f fmt.State, _ rune) { fmt.Fprint(f, e.msg, e.details) }

// logField logs one field in each way that takes Go values.
func logField(p *Publisher) map[string]func(key string, v any) {
	s := slog.New(p.SlogHandler())
	text, _ := newLogrus()
	asJSON, _ := newLogrus()
	asJSON.SetFormatter(&logrus.JSONFormatter{})
	p.InstallLogrus(text)
	p.InstallLogrus(asJSON)
	return map[string]func(string, any){
		"slog":         func(k string, v any) { s.Error("m", k, v) },
		"slog, With":   func(k string, v any) { s.With(k, v).With("n", 1).Error("m") },
		"native":       func(k string, v any) { p.Logger("").Error("m", slog.Any(k, v)) },
		"logrus":       func(k string, v any) { text.WithField(k, v).Error("m") },
		"logrus, JSON": func(k string, v any) { asJSON.WithField(k, v).Error("m") },
	}
}

func TestStackIsExtractedFromFields(t *testing.T) {
	p, c := newCapture(t, Config{})
	dump := debug.Stack()
	encoded := base64.StdEncoding.EncodeToString(dump)
	for name, log := range logField(p) {
		t.Run(name, func(t *testing.T) {
			for _, key := range []string{"error", "err", "cause"} {
				for _, err := range []error{failInLoad(), fmt.Errorf("load: %w", failInLoad()), errors.Join(errors.ErrUnsupported, failInLoad())} {
					log(key, err)
					r := c.one(t, p)
					if stack, _ := r["stack"].(string); r[key] != err.Error() || !strings.Contains(stack, ".failInLoad(...)\n\t") {
						t.Errorf("%s: got %v, want %q under that key and a stack with failInLoad", key, r, err)
					}
				}
			}
			log("stack", dump)
			testutil.CheckFields(t, c.one(t, p), map[string]any{"stack": string(dump), "fields.stack": encoded})
			log("trace", dump)
			testutil.CheckFields(t, c.one(t, p), map[string]any{"stack": string(dump), "trace": encoded})
			log("error", verboseError{"no table", ":\n    main.load\n        /src/load.go:12\n  - no file:\n    main.open\n        /src/open.go:7"})
			testutil.CheckFields(t, c.one(t, p), map[string]any{"error": "no table", "stack": "main.load\n\t/src/load.go:12\nmain.open\n\t/src/open.go:7\n"})

			for _, none := range []any{
				errors.New("plain"), (*framedError)(nil), []byte{1, 2, 3}, []byte("blue"),
				verboseError{"2 errors", ":\n - one\n - main.go:3: undefined: x"},
			} {
				log("stack", none)
				testutil.CheckFields(t, c.one(t, p), map[string]any{"stack": nil})
			}
		})
	}
}

func TestStackPrecedence(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, dump := slog.New(p.SlogHandler()), debug.Stack()
	l.With("error", failInLoad()).Error("m", "stack", "given")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"stack": "given", "fields.stack": nil})
	l.Error("m", "error", failInLoad(), "stack", dump)
	testutil.CheckFields(t, c.one(t, p), map[string]any{"stack": string(dump)})
	l.WithGroup("db").Error("m", "stack", dump)
	testutil.CheckFields(t, c.one(t, p), map[string]any{"stack": string(dump)})
	l.Error("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"stack": nil})
}

func TestStackDoesNotRepeatARedactedError(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "error" {
			a.Value = slog.StringValue("***")
		}
		return a
	}})
	slog.New(p.SlogHandler()).Error("m", "error", verboseError{"bad token hunter2", "\nmain.load\n\t/src/load.go:12"})
	testutil.CheckFields(t, c.one(t, p), map[string]any{"error": "***", "stack": "main.load\n\t/src/load.go:12\n"})
}
