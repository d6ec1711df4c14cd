package diagnostics

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
)

// A sentenceHandler formats each record as one line:
//
//	WHAT HAPPENED (ERROR); THE REST OF THE MESSAGE; KEY: VALUE; REMEDY; or SECOND REMEDY
type sentenceHandler struct {
	level slog.Level
	attrs []slog.Attr
	emit  func(level slog.Level, text string)
}

func (h sentenceHandler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.level }
func (h sentenceHandler) WithGroup(string) slog.Handler                    { return h }

func (h sentenceHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return sentenceHandler{h.level, slices.Concat(h.attrs, attrs), h.emit}
}

func (h sentenceHandler) Handle(_ context.Context, r slog.Record) error {
	clauses := strings.Split(r.Message, "; ")
	var remedies, values []string
	for _, a := range slices.AppendSeq(slices.Clip(h.attrs), r.Attrs) {
		value := a.Value.String()
		if a.Value.Kind() == slog.KindTime {
			value = a.Value.Time().UTC().Format(time.RFC3339)
		}
		switch {
		case a.Key == "error":
			clauses[0] += " (" + value + ")"
		case a.Key == remedyKey:
			remedies = append(remedies, value)
		case a.Key == secondRemedyKey:
			remedies = append(remedies, "or "+value)
		case a.Key != "about" || !slices.Contains(values, value): // the scope of a rate limit, which is usually the path again
			clauses = append(clauses, fmt.Sprintf("%s: %s", a.Key, value))
		}
		values = append(values, value)
	}
	h.emit(r.Level, strings.ReplaceAll(strings.Join(append(clauses, remedies...), "; "), "\n", " "))
	return nil
}

func levelWord(level slog.Level) string {
	if level == slog.LevelWarn {
		return "warning"
	}
	return strings.ToLower(level.String())
}
