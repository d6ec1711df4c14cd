package diagnostics

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestForms(t *testing.T) {
	at := time.Date(2026, 12, 1, 6, 0, 0, 0, time.FixedZone("CST", -6*3600))
	texts := func(w io.Writer, level slog.Level) *slog.Logger {
		return Texts(func(text string) { _, _ = io.WriteString(w, text+"\n") }, level)
	}
	const attrs = `error="no\nspace" path=a about=a since=2026-12-01T12:00:00.000Z`
	const sentence = "cannot write (no space); retrying; path: a; since: 2026-12-01T12:00:00Z; free some\n"
	for name, c := range map[string]struct {
		logger func(io.Writer, slog.Level) *slog.Logger
		want   string
	}{
		"logfmt": {Logfmt, `time=2026-12-01T12:00:00.000Z level=ERROR msg="cannot write; retrying" ` + attrs + ` do="free some" from=logbraid` + "\n" +
			"time=2026-12-01T12:00:00.000Z level=INFO msg=over from=logbraid\n"},
		"verbatim": {Verbatim, "time=2026-12-01T12:00:00.000Z level=ERROR msg=write " + attrs + " from=logbraid\n" +
			"time=2026-12-01T12:00:00.000Z level=WARN msg=again from=logbraid\n" +
			"time=2026-12-01T12:00:00.000Z level=INFO msg=over from=logbraid\n"},
		"sentences": {Sentences, "logbraid: error: " + sentence + "logbraid: info: over\n"},
		"texts":     {texts, sentence + "info: over\n"},
	} {
		var out strings.Builder
		log := c.logger(&out, slog.LevelInfo)
		handle := func(note Note, level slog.Level, msg string, args ...any) {
			r := slog.NewRecord(at, level, msg, 0)
			r.Add(args...)
			_ = log.Handler().Handle(note.In(context.Background()), r)
		}
		handle(Note{Msg: "cannot write; retrying", Do: "free some"}, slog.LevelError, "write",
			"error", errors.New("no\nspace"), "path", "a", "about", "a", "since", at)
		handle(Note{Omit: true}, slog.LevelWarn, "again")
		handle(Note{}, slog.LevelInfo, "over")
		log.Debug("below the level")
		if out.String() != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, &out, c.want)
		}
	}
}

func TestRemediesComeLastAndInOrder(t *testing.T) {
	for want, attrs := range map[string][]any{
		"kept; records: 1; drain it; or delete it": {"do", "drain it", "or", "delete it", "records", 1},
		"kept; records: 1; order: 7; drain it":     {"do", "drain it", "records", 1, "order", 7},
	} {
		var got string
		Texts(func(text string) { got = text }, slog.LevelWarn).Warn("kept", attrs...)
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

type wrapper struct{ slog.Handler }

func (w wrapper) Unwrap() slog.Handler { return w.Handler }

func TestShows(t *testing.T) {
	w := new(strings.Builder)
	for name, c := range map[string]struct {
		log  *slog.Logger
		want bool
	}{
		"logfmt":          {Logfmt(w, slog.LevelWarn), true},
		"sentences":       {Sentences(w, slog.LevelWarn).With("a", 1), true},
		"wrapped":         {slog.New(wrapper{Logfmt(w, slog.LevelWarn).Handler()}), true},
		"a higher level":  {Logfmt(w, slog.LevelError), false},
		"another writer":  {Logfmt(new(strings.Builder), slog.LevelWarn), false},
		"a service's":     {Verbatim(w, slog.LevelWarn), false},
		"a program's own": {slog.New(slog.NewTextHandler(w, nil)), false},
	} {
		if got := Shows(c.log, slog.LevelWarn, w); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
