package publisher

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"testing"
	"testing/slogtest"
	"time"

	"github.com/logbraid/logbraid/internal/worker/levels"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestSlogtest(t *testing.T) {
	var p *Publisher
	var c *capture
	began := time.Now()
	slogtest.Run(t, func(t *testing.T) slog.Handler {
		p, c = newCapture(t, Config{})
		return p.SlogHandler()
	}, func(t *testing.T) map[string]any {
		r := c.one(t, p)
		if strings.HasSuffix(t.Name(), "/zero-time") {
			// Every record has a time: a zero one is replaced by the time of the call.
			at, err := time.Parse(time.RFC3339Nano, r["time"].(string))
			if err != nil || at.Before(began.Add(-time.Second)) || at.After(time.Now().Add(time.Second)) {
				t.Errorf("a record without a time got %v (%v), want the current time", at, err)
			}
			delete(r, "time")
		}
		return r
	})
}

func TestSlogLevels(t *testing.T) {
	for level, want := range map[slog.Level]record.Level{
		-8: record.Trace, -5: record.Trace, -4: record.Debug, -1: record.Debug, 0: record.Info, 2: record.Info,
		4: record.Warn, 7: record.Warn, 8: record.Error, 11: record.Error, 12: record.Fatal, 100: record.Fatal,
	} {
		if got := levels.FromSlog(level); got != want {
			t.Errorf("slog level %d becomes %v, want %v", level, got, want)
		}
	}
	p, c := newCapture(t, Config{Levels: "info,etl=debug"})
	l := slog.New(p.SlogHandler())
	l.Debug("not let through")
	l.With("logger", "etl.load").Debug("a")
	l.Info("b", "logger", "quiet")
	p.SetLevel("quiet", record.Error)
	l.Info("not let through", "logger", "quiet.one")
	got := c.records(t, p)
	if len(got) != 2 {
		t.Fatalf("got records %v, want 2", got)
	}
	testutil.CheckFields(t, got[0], map[string]any{"logger": "etl.load", "msg": "a", "level": "debug"})
	testutil.CheckFields(t, got[1], map[string]any{"logger": "quiet", "msg": "b"})
}

type secret string

func (secret) LogValue() slog.Value { return slog.StringValue("***") }

type nested struct{ depth int }

func (n nested) LogValue() slog.Value {
	if n.depth == 0 {
		return slog.GroupValue(slog.Int("bottom", 1), slog.Any("s", secret("x")))
	}
	return slog.AnyValue(nested{n.depth - 1})
}

type panickingValuer struct{}

func (panickingValuer) LogValue() slog.Value { panic("boom") }

func TestSlogValues(t *testing.T) {
	p, c := newCapture(t, Config{})
	l := slog.New(p.SlogHandler()).With("logger", "etl")
	at := time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)
	l.Info("m", "s", "x", "i", -1, "u", uint64(1<<63), "f", 0.5, "b", true, "d", time.Millisecond, "t", at,
		"nil", nil, "secret", secret("x"), "nested", nested{3}, "panicky", panickingValuer{}, "any", []int{1, 2},
		"error", errors.New("bad"), "level", "mine", slog.Group("g", "a", 1, slog.Group("", "inlined", true)), slog.String("!BADKEY", "dangling"))
	r := c.one(t, p)
	testutil.CheckFields(t, r, map[string]any{
		"logger": "etl", "s": "x", "i": "-1", "u": "9223372036854775808", "f": "0.5", "b": true, "d": "0.001",
		"t": "2026-11-21T10:00:00Z", "secret": "***", "error": "bad", "fields.level": "mine", "!BADKEY": "dangling",
	})
	if got := fmt.Sprint(r["nested"]); got != "map[bottom:1 s:***]" {
		t.Errorf("a nested LogValuer became %s, want map[bottom:1 s:***]", got)
	}
	if got := fmt.Sprint(r["g"]); got != "map[a:1 inlined:true]" {
		t.Errorf("a group became %s, want map[a:1 inlined:true]", got)
	}
	if got := fmt.Sprint(r["panicky"]); !strings.Contains(got, "LogValue panicked") {
		t.Errorf(`a panicking LogValue became %s, want "LogValue panicked" in it`, got)
	}
}

func TestSlogGroupsAndAttrs(t *testing.T) {
	p, c := newCapture(t, Config{})
	base := slog.New(p.SlogHandler()).With("a", 1)
	left := base.WithGroup("g").With("b", 2, "logger", "stays a field")
	right := base.WithGroup("h")
	left.Info("m", "c", 3, "logger", "stays as well")
	right.Info("m", "c", 4)
	right.Info("m")
	base.Info("m", "a", 5)
	got := c.records(t, p)
	if s := fmt.Sprint(got[0]["g"]); s != "map[b:2 c:3 logger:stays as well logger#2:stays a field]" {
		t.Errorf("g is %s, want map[b:2 c:3 logger:stays as well logger#2:stays a field]", s)
	}
	testutil.CheckFields(t, got[0], map[string]any{"a": "1", "logger": "", "h": nil})
	if s := fmt.Sprint(got[1]["h"]); s != "map[c:4]" {
		t.Errorf("h is %s, want map[c:4]", s)
	}
	testutil.CheckFields(t, got[2], map[string]any{"a": "1", "h": nil, "g": nil})
	testutil.CheckFields(t, got[3], map[string]any{"a": "5", "a#2": "1"})
}

func TestSlogWithAttrsCopiesItsArgument(t *testing.T) {
	p, c := newCapture(t, Config{})
	attrs := []slog.Attr{slog.String("logger", "x"), slog.Int("a", 1)}
	h := p.SlogHandler().WithAttrs(attrs).WithGroup("g")
	attrs[0], attrs[1] = slog.String("logger", "y"), slog.Int("changed", 2)
	slog.New(h).Info("m", "b", 1)
	testutil.CheckFields(t, c.one(t, p), map[string]any{"logger": "x", "a": "1", "changed": nil})
}

// Attributes are encoded once: WithAttrs resolves a LogValuer at once, and later changes have no effect.
func TestSlogWithAttrsIsEncodedOnce(t *testing.T) {
	p, c := newCapture(t, Config{})
	asked := 0
	l := slog.New(p.SlogHandler()).With("v", valuer(func() slog.Value { asked++; return slog.IntValue(asked) }))
	for range 3 {
		l.Info("m", "k", 1)
	}
	for _, r := range c.records(t, p) {
		testutil.CheckFields(t, r, map[string]any{"v": "1", "k": "1"})
	}
	if asked != 1 {
		t.Errorf("the value was asked for %d times, want 1", asked)
	}
}

type valuer func() slog.Value

func (v valuer) LogValue() slog.Value { return v() }

func TestContextAttrs(t *testing.T) {
	type key struct{}
	p, c := newCapture(t, Config{ContextAttrs: func(ctx context.Context) []slog.Attr {
		if id, ok := ctx.Value(key{}).(string); ok {
			return []slog.Attr{slog.String("trace_id", id)}
		}
		return nil
	}})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	ctx := context.WithValue(context.Background(), key{}, "4bf9")
	slog.New(p.SlogHandler()).InfoContext(ctx, "m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"trace_id": "4bf9"})
	l.WithContext(ctx).Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"trace_id": "4bf9"})
	l.Info("no context")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"trace_id": nil})
}

// A fatal level alone does not make the call wait, because the program continues after it.
func TestSlogFatalDoesNotWait(t *testing.T) {
	p, c := newCapture(t, Config{})
	defer c.holdUntil()()
	slog.New(p.SlogHandler()).Log(context.Background(), slog.LevelError+4, "last words")
	if s := p.Stats(); s.Buffered != 1 {
		t.Errorf("got %+v, want 1 record buffered", s)
	}
}

func TestSlogDoesNotAllocate(t *testing.T) {
	if testutil.Race {
		t.Skip("the race detector makes pools allocate")
	}
	p, err := New(Config{Console: discardConsole{}})
	testutil.Must(t, err)
	ctx := context.Background()
	l := slog.New(p.SlogHandler()).With("logger", "etl.load", "job", 7)
	at := time.Now()
	if n := testing.AllocsPerRun(1000, func() {
		l.LogAttrs(ctx, slog.LevelInfo, "row loaded", slog.String("file", "a.csv"), slog.Int("rows", 120),
			slog.Duration("took", time.Millisecond), slog.Bool("ok", true), slog.Time("at", at))
		l.LogAttrs(ctx, slog.LevelDebug, "not let through", slog.Int("rows", 120))
	}); n > 0 {
		t.Errorf("a call allocates %v times, want 0", n)
	}
}

// A discardConsole is not io.Discard, so that the record is rendered.
type discardConsole struct{}

func (discardConsole) Write(p []byte) (int, error) { return len(p), nil }

func TestSlogHandlerWorksWithSetDefault(t *testing.T) {
	was := slog.Default()
	defer slog.SetDefault(was)
	p, c := newCapture(t, Config{})
	slog.SetDefault(slog.New(p.SlogHandler()))
	slog.Info("m", "k", bytes.NewBufferString("v"))
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "m"})
}

func TestHugeValueIsNotCopiedWhole(t *testing.T) {
	huge := strings.Repeat("x", 64<<20)
	var console strings.Builder
	pub, err := New(Config{App: "a", Console: &console, ConsoleJSON: true, BufferDir: NoBufferDir})
	testutil.Must(t, err)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	slog.New(pub.SlogHandler()).Info("loaded", "body", huge)
	runtime.ReadMemStats(&after)
	testutil.Must(t, pub.Close(t.Context()))
	if got := after.TotalAlloc - before.TotalAlloc; got > uint64(len(huge)) {
		t.Errorf("the call allocated %d bytes for a value of %d", got, len(huge))
	}
	if want := `"truncated":true,"original_length":67108`; !strings.Contains(console.String(), want) {
		t.Errorf("got a record of %d bytes without %s", console.Len(), want)
	}
}
