package diagnostics

import (
	"cmp"
	"context"
	"io"
	"log/slog"
)

const (
	remedyKey       = "do" // the attribute that says what to do
	secondRemedyKey = "or" // an alternative to that, which callers pass after it
)

// A Note tells the default loggers how to show an event.
type Note struct {
	Msg  string // replaces the message: "WHAT HAPPENED; WHAT HAPPENS TO THE RECORDS"
	Do   string // the remedy
	Omit bool   // another line reports the event

	// Cause is set in a warning of an outage, and is equal in those that one line can report. See outagelog.Tracker.
	Cause string
}

type noteKey struct{}

// In returns the context with which to log the event.
func (n Note) In(ctx context.Context) context.Context { return context.WithValue(ctx, noteKey{}, n) }

// NoteOf returns the note in ctx, or the zero Note.
func NoteOf(ctx context.Context) Note {
	n, _ := ctx.Value(noteKey{}).(Note)
	return n
}

// A noteHandler applies the note of each record.
type noteHandler struct {
	slog.Handler
	out io.Writer // where that writes; nil if unknown
}

func (h noteHandler) Handle(ctx context.Context, r slog.Record) error {
	note := NoteOf(ctx)
	if note.Omit {
		return nil
	}
	r = r.Clone()
	r.Message = cmp.Or(note.Msg, r.Message)
	if note.Do != "" {
		r.AddAttrs(slog.String(remedyKey, note.Do))
	}
	return h.Handler.Handle(ctx, r)
}

func (h noteHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return noteHandler{h.Handler.WithAttrs(attrs), h.out}
}

func (h noteHandler) WithGroup(name string) slog.Handler {
	return noteHandler{h.Handler.WithGroup(name), h.out}
}
