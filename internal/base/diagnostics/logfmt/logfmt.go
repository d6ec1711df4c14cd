// Package logfmt is the line format of logbraid's messages about itself. Use it through package diagnostics, except below
// pkg/record, which links only the standard library.
package logfmt

import (
	"fmt"
	"io"
	"log/slog"
)

// New returns a logger that writes each line to w with one call.
func New(w io.Writer, level slog.Level) *slog.Logger {
	return slog.New(slog.NewTextHandler(namingWriter{w}, &slog.HandlerOptions{Level: level, ReplaceAttr: inUTC}))
}

// A namingWriter adds the name at the end of each line, where it parts no two keys that a script matches together. The key is not
// "logger", which a wrapper would store as the line's logger.
type namingWriter struct{ out io.Writer }

func (w namingWriter) Write(line []byte) (int, error) {
	_, err := fmt.Fprintf(w.out, "%s from=logbraid\n", line[:len(line)-1])
	return len(line), err
}

func inUTC(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() == slog.KindTime {
		return slog.Time(a.Key, a.Value.Time().UTC())
	}
	return a
}
