// Package diagnostics builds the default loggers for logbraid's messages about itself. Go programs and services write logfmt,
// which a relay or a log agent parses. Commands for a terminal and the Python module write sentences.
//
// A call site can give these loggers a [Note] in its context, with a fuller message or the request to omit a repeat. A
// program's own logger ignores that, and so gets every event as the call site has logged it.
//
//	diagnostics.go  the loggers
//	note.go         what a call site tells them
//	sentence.go     a record as a sentence
package diagnostics

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"github.com/logbraid/logbraid/internal/base/diagnostics/logfmt"
	"github.com/logbraid/logbraid/internal/base/turns"
)

// Logfmt returns the default logger of a Go program.
func Logfmt(w io.Writer, level slog.Level) *slog.Logger {
	return slog.New(noteHandler{Verbatim(w, level).Handler(), w})
}

// Verbatim is [Logfmt] without notes. It is for the log of a service, whose messages people query.
func Verbatim(w io.Writer, level slog.Level) *slog.Logger {
	return logfmt.New(turns.Writer(w), level)
}

// Sentences returns the default logger of a command. Each line has its level, for an outer wrapper and for systemd's journal.
func Sentences(w io.Writer, level slog.Level) *slog.Logger {
	out := turns.Writer(w)
	write := func(level slog.Level, text string) { fmt.Fprintf(out, "logbraid: %s: %s\n", levelWord(level), text) }
	return slog.New(noteHandler{sentenceHandler{level: level, emit: write}, w})
}

// Texts is like [Sentences] for a receiver that adds the name and prints them. Only a level below warn is spelled out.
func Texts(emit func(text string), level slog.Level) *slog.Logger {
	write := func(level slog.Level, text string) {
		if level < slog.LevelWarn { // a wrapper stores a line of stderr without a level as a warning
			text = levelWord(level) + ": " + text
		}
		emit(text)
	}
	return slog.New(noteHandler{Handler: sentenceHandler{level: level, emit: write}})
}

// Shows reports whether log is from [Logfmt] or [Sentences], and prints that level on w. It looks behind a handler that has the
// method Unwrap() slog.Handler.
func Shows(log *slog.Logger, level slog.Level, w io.Writer) bool {
	switch h := log.Handler().(type) {
	case noteHandler:
		return h.out == w && h.Enabled(context.Background(), level)
	case interface{ Unwrap() slog.Handler }:
		return Shows(slog.New(h.Unwrap()), level, w)
	}
	return false
}
