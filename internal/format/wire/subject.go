package wire

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

func isTokenByte(c byte) bool {
	switch {
	case '0' <= c && c <= '9':
		return true
	case 'A' <= c && c <= 'Z', 'a' <= c && c <= 'z':
		return true
	}
	return c == '-' || c == '_'
}

// EscapeToken escapes s for use as one token of a NATS subject. Letters, digits, '-' and '_' are kept, every other byte becomes
// %XX, and the empty string becomes a lone '%'. [UnescapeToken] reverses it.
func EscapeToken(s string) string {
	if s == "" {
		return "%"
	}
	var b strings.Builder
	for i := range len(s) {
		if c := s[i]; isTokenByte(c) {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

// UnescapeToken reverses [EscapeToken]. It accepts only EscapeToken's exact output: if two tokens decoded to one name, a worker could
// impersonate another through a subject that the server lets it use.
func UnescapeToken(s string) (string, error) {
	name, err := url.PathUnescape(s)
	if s == "%" {
		name, err = "", nil
	}
	if err != nil || EscapeToken(name) != s {
		return "", fmt.Errorf("decode token: %q is not as a name is written there", jsonline.Clip(s, 64))
	}
	return name, nil
}

// The subject prefix and the stream name where none is set.
const (
	DefaultPrefix = "logs"
	DefaultStream = "LOGS"
)

// Subject returns the subject that a worker publishes to: prefix.app.worker, with the names escaped by [EscapeToken].
func Subject(prefix, app, worker string) string {
	return prefix + "." + EscapeToken(app) + "." + EscapeToken(worker)
}

// ParseSubject reverses [Subject].
func ParseSubject(prefix, subject string) (app, worker string, err error) {
	rest, ok := strings.CutPrefix(subject, prefix+".")
	if !ok {
		return "", "", fmt.Errorf("parse subject: %q is not under %q", jsonline.Clip(subject, 128), prefix)
	}
	a, w, ok := strings.Cut(rest, ".")
	if !ok || strings.Contains(w, ".") {
		return "", "", fmt.Errorf("parse subject: %q is not %s.APP.WORKER", jsonline.Clip(subject, 128), prefix)
	}
	app, err = UnescapeToken(a)
	if err != nil {
		return "", "", fmt.Errorf("parse subject: app: %w", err)
	}
	worker, err = UnescapeToken(w)
	if err != nil {
		return "", "", fmt.Errorf("parse subject: worker: %w", err)
	}
	return app, worker, nil
}

// ReplacePrefix returns a batch's subject under the given prefix. It keeps the last two tokens, the app and the worker. The tokens
// before them are the prefix that applied when the batch was stored, or when a worker that is still running was started.
func ReplacePrefix(prefix, subject string) string {
	at := strings.LastIndexByte(subject, '.')
	at = strings.LastIndexByte(subject[:max(at, 0)], '.')
	if at < 0 || subject[:at] == prefix {
		return subject
	}
	return prefix + subject[at:]
}

// ForeignIdentity derives a best-effort app and worker from the subject of a foreign message. It is lenient, because a
// command such as "nats pub logs.etl.my:host" is legitimate.
func ForeignIdentity(prefix, subject string) (app, worker string) {
	subject, _ = CutPartition(prefix, subject)
	if !strings.HasPrefix(subject, prefix+".") {
		subject = ReplacePrefix(prefix, subject)
	}
	if app, worker, err := ParseSubject(prefix, subject); err == nil {
		return app, worker
	}
	app, worker, _ = strings.Cut(strings.TrimPrefix(subject, prefix+"."), ".")
	if name, err := UnescapeToken(app); err == nil {
		app = name
	}
	return app, worker
}

// LevelsSubject returns the subject on which a collector broadcasts temporary level changes. It is outside the log's
// subjects, so that no stream stores it.
func LevelsSubject(prefix string) string { return prefix + "-levels" }

// ChangeLevelsSubject returns the subject on which collectors receive requests for a level change.
func ChangeLevelsSubject(prefix string) string { return prefix + "-change-levels" }

// A LevelChange temporarily sets the levels of running workers. Every second the collector sends all active changes as a
// JSON array, so that workers that connect later get them too. An empty array ends them all.
type LevelChange struct {
	ID          string   `json:"id"`
	Apps        []string `json:"apps,omitempty"` // as in record.Filter
	Workers     []string `json:"workers,omitempty"`
	Levels      string   `json:"levels"`  // as in LOGBRAID_LEVELS
	SecondsLeft float64  `json:"seconds"` // time remaining
}
