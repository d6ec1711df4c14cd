package publisher

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type typedToken string

func hideTypedToken(_ []string, a slog.Attr) slog.Attr {
	if _, ok := a.Value.Any().(typedToken); ok {
		return slog.String(a.Key, "***")
	}
	return a
}

type fixedValuer struct{ value slog.Value }

func (v fixedValuer) LogValue() slog.Value { return v.value }

type endlessValuer struct{}

func (e endlessValuer) LogValue() slog.Value {
	return slog.GroupValue(slog.Any("a", e), slog.Any("b", e))
}

// attributeCalls returns the ways to log one record with the attribute v.
func attributeCalls(p *Publisher) map[string]func(v any) {
	s, native := slog.New(p.SlogHandler()), p.Logger("")
	text, json := logrus.New(), logrus.New()
	json.SetFormatter(new(logrus.JSONFormatter))
	p.InstallLogrus(text)
	p.InstallLogrus(json)
	withField := func(v any) context.Context { return WithFields(context.Background(), "v", v) }
	return map[string]func(any){
		"slog":           func(v any) { s.Info("m", "v", v) },
		"slog, named":    func(v any) { s.Info("m", "v", v, "logger", "db") },
		"slog With":      func(v any) { s.With("v", v).Info("m") },
		"slog context":   func(v any) { s.WithGroup("g").InfoContext(withField(v), "m") },
		"native":         func(v any) { native.Info("m", slog.Any("v", v)) },
		"native With":    func(v any) { native.With(slog.Any("v", v)).Info("m") },
		"logrus text":    func(v any) { text.WithField("v", v).Info("m") },
		"logrus JSON":    func(v any) { json.WithField("v", v).WithField("logger", "db").Info("m") },
		"logrus context": func(v any) { text.WithContext(withField(v)).Info("m") },
		"Writer":         func(v any) { fmt.Fprintln(p.Writer(LineOptions{Attrs: []slog.Attr{slog.Any("v", v)}}), "m") },
	}
}

func TestReplaceOriginalGetsWhatSlogPasses(t *testing.T) {
	var calls []string
	rule := func(groups []string, a slog.Attr) slog.Attr {
		calls = append(calls, fmt.Sprintf("%v %s %#v", groups, a.Key, a.Value.Any()))
		if a.Key == "expand" {
			return slog.Group(a.Key, "inner", a.Value)
		}
		return a
	}
	callsOf := func(h slog.Handler) []string {
		calls = nil
		token := typedToken("s3cret")
		l := slog.New(h).With("a", token, "logger", "db").WithGroup("g").With("b", time.Second).WithGroup("h")
		l.Info("m", "map", map[string]int{"source": 1}, "error", io.EOF, "expand", 1.5, "nil", nil,
			slog.Group("i", "c", token), slog.Group("", "inline", token),
			"valuer", fixedValuer{slog.GroupValue(slog.Any("d", token))})
		return calls
	}
	want := slices.DeleteFunc(callsOf(slog.NewJSONHandler(io.Discard, &slog.HandlerOptions{ReplaceAttr: rule})), func(call string) bool {
		return slices.Contains([]string{"time", "level", "msg"}, strings.Fields(call)[1])
	})
	p, _ := newCapture(t, Config{ReplaceOriginal: rule})
	if got := callsOf(p.SlogHandler()); !slices.Equal(got, want) {
		t.Errorf("got the calls\n%q, want\n%q", got, want)
	}
}

func TestReplaceOriginalRunsOnceBeforeReplaceAttr(t *testing.T) {
	wrap := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key != "v" {
			return a
		}
		return slog.Any(a.Key, typedToken(fmt.Sprintf("%T(%[1]v)", a.Value.Any())))
	}
	p, c := newCapture(t, Config{ReplaceOriginal: wrap, ReplaceAttr: wrap})
	for name, call := range attributeCalls(p) {
		call(time.Second)
		if got, want := c.one(t, p)["v"], "string(time.Duration(1s))"; got != want {
			t.Errorf("%s: got %v, want %s", name, got, want)
		}
	}
}

func TestResultsOfReplaceOriginal(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceOriginal: func(groups []string, a slog.Attr) slog.Attr {
		switch v := a.Value.Any().(type) {
		case error:
			return slog.Group(a.Key, "text", v.Error())
		case []string:
			panic(v)
		case bool:
			return slog.Attr{}
		}
		return hideTypedToken(groups, a)
	}})
	members := []slog.Attr{slog.Any("token", typedToken("s3cret"))}
	for name, call := range attributeCalls(p) {
		for _, test := range []struct{ value, want any }{
			{typedToken("s3cret"), "***"},
			{fixedValuer{slog.GroupValue(members...)}, map[string]any{"token": "***"}},
			{errors.New("open pg://app:s3cret@db"), map[string]any{"text": "open pg://app:xxxxx@db"}},
			{[]string{"s3cret"}, "(redacted)"},
			{true, nil},
		} {
			call(test.value)
			if r := c.one(t, p); !reflect.DeepEqual(r["v"], test.want) || strings.Contains(fmt.Sprint(r), "s3cret") {
				t.Errorf("%s, %T: got %v, want v=%v", name, test.value, r, test.want)
			}
		}
		call(endlessValuer{})
		if r := c.one(t, p); !strings.Contains(fmt.Sprint(r), "!DEPTH") {
			t.Errorf("%s: got %v, want an endless value to be cut", name, r)
		}
	}
	if got := members[0].Value.Any(); got != typedToken("s3cret") {
		t.Errorf("the program's own attribute has become %v", got)
	}
}

func TestReplaceOriginalGetsContextAttrs(t *testing.T) {
	p, c := newCapture(t, Config{
		ReplaceOriginal: hideTypedToken,
		ContextAttrs:    func(context.Context) []slog.Attr { return []slog.Attr{slog.Any("v", typedToken("s3cret"))} },
	})
	slog.New(p.SlogHandler()).InfoContext(t.Context(), "m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"v": "***"})
}

func TestReplaceOriginalThatFindsNothingChangesNothing(t *testing.T) {
	const dsn = "pg://app:s3cret@db"
	values := []any{
		nil, "", dsn, 7, uint8(7), float32(0.1), 0.1, true, time.Second, time.Unix(1, 0), time.March, []byte("ab"),
		errors.New(dsn), (*url.Error)(nil), testutil.Value(url.Parse(dsn)), map[string]any{"a": []int{1}},
		fixedValuer{slog.StringValue(dsn)}, fixedValuer{slog.AnyValue(time.March)}, fixedValuer{slog.GroupValue()},
		fixedValuer{slog.GroupValue(slog.String("dsn", dsn), slog.Any("month", time.March))},
		slog.StringValue(dsn), slog.GroupValue(slog.Int("a", 1)),
	}
	recordsWith := func(cfg Config) map[string]map[string]any {
		p, c := newCapture(t, cfg)
		records := map[string]map[string]any{}
		for name, call := range attributeCalls(p) {
			for i, v := range values {
				call(v)
				r := c.one(t, p)
				for _, key := range []string{"time", "run", "seq"} {
					delete(r, key)
				}
				records[fmt.Sprintf("%s, value %d (%T)", name, i, v)] = r
			}
		}
		return records
	}
	got := recordsWith(Config{ReplaceOriginal: hideTypedToken})
	for name, want := range recordsWith(Config{}) {
		if !reflect.DeepEqual(got[name], want) {
			t.Errorf("%s: got %v, want %v", name, got[name], want)
		}
	}
}

// A liveAccount stands for a value whose String method takes a lock, or reads a map that is in use.
type liveAccount struct {
	Name     string
	Password string `json:"-"`
	printed  *bool
}

func (a liveAccount) String() string {
	*a.printed = true
	return a.Password
}

// Released programs have rules that print every value. On Go values those would crash, hang or reveal hidden members.
func TestReplaceAttrNeverGetsGoValues(t *testing.T) {
	printAll := func(_ []string, a slog.Attr) slog.Attr { return slog.String(a.Key, a.Value.String()) }
	cycle := map[string]any{}
	cycle["self"] = cycle
	for _, cfg := range []Config{{ReplaceAttr: printAll}, {ReplaceAttr: printAll, ReplaceOriginal: hideTypedToken}} {
		p, c := newCapture(t, cfg)
		printed := false
		slog.New(p.SlogHandler()).Info("m", "account", liveAccount{"ada", "s3cret", &printed}, "cycle", cycle)
		if r := c.one(t, p); printed || !reflect.DeepEqual(r["account"], map[string]any{"Name": "ada"}) {
			t.Errorf("got %v (String called: %t), want only the account's name", r, printed)
		}
	}
}
