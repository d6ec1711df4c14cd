package publisher

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	pkgerrors "github.com/pkg/errors"
	"github.com/sirupsen/logrus"
	"github.com/sirupsen/logrus/hooks/test"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type password string

func (password) String() string { return "***" }

type card struct{ Number string }

func (card) LogValue() slog.Value {
	return slog.GroupValue(slog.String("last", "42"), slog.Group("", "kind", "visa"), slog.Attr{})
}

type recursiveValuer struct{}

func (e recursiveValuer) LogValue() slog.Value { return slog.GroupValue(slog.Any("again", e)) }

func TestNestedLogValuersAreResolved(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	order := struct{ Cards []any }{[]any{card{"t0p"}, &card{"t0p"}}}
	l.WithField("order", order).Info("m")
	slog.New(p.SlogHandler()).Info("m", "order", &order, "endless", []any{recursiveValuer{}})
	for _, r := range c.records(t, p) {
		if s := fmt.Sprint(r["order"]); s != "map[Cards:[map[kind:visa last:42] map[kind:visa last:42]]]" {
			t.Errorf("got %v, want map[Cards:[map[kind:visa last:42] map[kind:visa last:42]]]", s)
		}
	}
}

func TestLogrusUsesStringAsItsFormatterWould(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	l.WithFields(logrus.Fields{"p": password("t0p"), "in": struct{ M map[password][]password }{map[password][]password{"t0p": {"t0p"}}}}).Info("m")
	if r := c.one(t, p); fmt.Sprint(r["p"], r["in"]) != "***map[M:map[***:[***]]]" {
		t.Errorf("got %v, want p=*** and in=map[M:map[***:[***]]]", r)
	}
	l.SetFormatter(&logrus.JSONFormatter{})
	l.WithField("c", celsius(21)).Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"c": "21"})
}

func TestLogrusHooksAndFormattersAddedAfterInstall(t *testing.T) {
	var warnings bytes.Buffer
	p, c := newCapture(t, Config{Diagnostics: diagnostics.Logfmt(&warnings, slog.LevelWarn)})
	l, out := newLogrus()
	p.InstallLogrus(l)
	var text string
	l.AddHook(&otherHook{fire: func(e *logrus.Entry) (err error) {
		e.Data["password"], e.Message = "***", "clean"
		text, err = e.String()
		return err
	}})
	for i := range 3 {
		l.WithField("password", "t0p").Info("t0p")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"password": "***", "msg": "clean"})
		if !strings.Contains(text, "msg=clean") || strings.Count(out.String(), "clean") != i {
			t.Errorf(`the hook got %q, the output %q; want msg=clean for the hook and "clean" %v times in the output`,
				text, out, i)
		}
		l.SetFormatter(&countingFormatter{})
		l.SetOutput(out)
	}
	p.Close(t.Context())
	if warnings.Len() > 0 {
		t.Errorf("got the warnings %q, want none", &warnings)
	}
}

func TestNoOpReplaceAttrPreservesValues(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		return slog.String(a.Key, strings.ReplaceAll(a.Value.String(), "t0p", "***"))
	}})
	p.Logger("").Info("m", slog.Any("v", map[string]any{"l": []string{"a"}, "e": struct{}{}}))
	if s := fmt.Sprint(c.one(t, p)["v"]); s != "map[e:map[] l:[a]]" {
		t.Errorf("got %v, want map[e:map[] l:[a]]", s)
	}
	const line = `loaded file="a b" n=3 {"rows": "7"}`
	fmt.Fprintln(p.Writer(LineOptions{}), line)
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": line})
}

type (
	Login   struct{ Password string }
	Account struct{ Name string }

	masked    struct{ text string }
	formatted struct{ text string }
)

func (Login) String() string           { return "***" }
func (Login) LogValue() slog.Value     { return slog.StringValue("***") }
func (a Account) String() string       { return a.Name }
func (a Account) LogValue() slog.Value { return slog.StringValue(a.Name) }

func (masked) String() string         { return "***" }
func (m masked) LogValue() slog.Value { return slog.StringValue(m.text) }

func (f formatted) String() string           { return f.text }
func (formatted) Format(s fmt.State, _ rune) { fmt.Fprint(s, "***") }

// If a value has several formatting methods, the one that the user's logger would call is used.
func TestFormattingMethodPrecedenceKeepsRedaction(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	both := struct {
		Login
		Account
	}{Login{"t0p"}, Account{"ann"}}
	l.WithFields(logrus.Fields{"a": masked{"t0p"}, "b": formatted{"t0p"}, "c": both, "d": slog.AnyValue(card{"t0p"})}).Info("m")
	if r := c.one(t, p); fmt.Sprint(r["a"], r["b"], r["c"], r["d"]) != "******map[Account:ann Login:***] map[kind:visa last:42]" {
		t.Errorf("got %v, want a=***, b=***, c=map[Account:ann Login:***] and d=map[kind:visa last:42]", r)
	}
	slog.New(p.SlogHandler()).Info("m", "c", both)
	if r := c.one(t, p); fmt.Sprint(r["c"]) != "map[Account:ann Login:***]" {
		t.Errorf("got %v, want c=map[Account:ann Login:***]", r)
	}
}

func TestReplaceAttrSeesKeysInText(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
		if a.Key == "password" || a.Key == "key" && fmt.Sprint(groups) == "[a b]" {
			a.Value = slog.StringValue("***")
		}
		return a
	}})
	for line, want := range map[string]string{
		`level=INFO msg=m db.password=t0p a.b.key=t0p c.key=k`: `level=INFO msg=m db.password=*** a.b.key=*** c.key=k`,
		`sent "it" u={"n": 1, "password": [1, "t0p"]} n=1`:     `sent "it" u={"n": 1, "password":"***"} n=1`,
		`got {"a":{"b":{"key":"t0p"}},"cut":`:                  `got {"a":{"b":{"key":"***"}},"cut":`,
		`{"user":{"password":"t0p","cut`:                       `{"user":{"password":"***","cut`,
	} {
		fmt.Fprintln(p.Writer(LineOptions{}), line)
		if r := c.one(t, p); r["msg"] != want || strings.Contains(fmt.Sprint(r), "t0p") {
			t.Errorf("%s: got %v, want message %q and no secret", line, r, want)
		}
	}
	fmt.Fprint(p.Writer(LineOptions{}), "{\n \"msg\": \"no newline\",\n \"password\": \"t0p\"\n}")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "no newline", "password": "***"})
}

// selfMaskingError hides its text only from fmt.
type selfMaskingError struct{ error }

func (e selfMaskingError) Unwrap() error            { return e.error }
func (selfMaskingError) Format(f fmt.State, _ rune) { fmt.Fprint(f, "refused ***") }

func TestLogrusUsesTheFormatOfANestedError(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	err := selfMaskingError{pkgerrors.New("refused t0p")}
	for _, v := range []any{[]error{err}, map[string]error{"a": err}, map[error]int{err: 1}, struct{ E error }{err}} {
		l.WithField("v", v).Info("m")
		if got := fmt.Sprint(c.one(t, p)["v"]); !strings.Contains(got, "refused ***") {
			t.Errorf("%T: got %s, want refused *** in it", v, got)
		}
	}
}

func TestLogrusUsesAnErrorsFormatAsItsFormatterWould(t *testing.T) {
	type wrapper struct{ logrus.Formatter }
	for formatter, want := range map[logrus.Formatter]string{
		&logrus.TextFormatter{}:          "refused ***",
		&logrus.JSONFormatter{}:          "refused t0p",
		wrapper{&logrus.TextFormatter{}}: "refused ***",
		wrapper{&logrus.JSONFormatter{}}: "refused t0p",
	} {
		p, c := newCapture(t, Config{})
		l, out := newLogrus()
		l.SetFormatter(formatter)
		l.AddHook(p.LogrusHook())
		err := selfMaskingError{pkgerrors.New("refused t0p")}
		l.WithError(err).WithField("cause", err).Info("m")
		if n := strings.Count(out.String(), want); n != 2 {
			t.Fatalf("%T printed %q, want %q twice", formatter, out, want)
		}
		r := c.one(t, p)
		testutil.CheckFields(t, r, map[string]any{"error": want, "cause": want})
		if stack, _ := r["stack"].(string); !strings.Contains(stack, "redact_test.go") || strings.Contains(stack, "t0p") {
			t.Errorf("%T: got the stack %q, want the error's frames alone", formatter, stack)
		}
		l.WithError((*selfMaskingError)(nil)).Info("m")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"error": "<nil>"})

		l.AddHook(new(test.Hook)) // the record is now made before logrus calls the formatter
		l.WithError(err).Info("m")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"error": want})
		p.InstallLogrus(l)
		l.WithError(err).Info("m")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"error": want})
	}
}
