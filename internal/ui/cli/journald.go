package cli

import (
	"bytes"
	"cmp"
	"io"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// priorities are the line prefixes of sd-daemon(3). A line without one has the unit's default, normally info.
var priorities = map[string]string{"warn": "<4>", "error": "<3>", "fatal": "<2>", "panic": "<2>"}

// lineLevel finds the level of a diagnostic, or of a console handler's text or JSON line.
var lineLevel = lazyregexp.New(`^(?:time=\S+ level=|\d{4}-\S+ |\{"time":"[^"]*","level":")([A-Za-z]+)`)

// A journaldWriter gives our own lines their priority in systemd's journal. Each Write begins a line. A wrapped command's
// output does not pass through it.
type journaldWriter struct {
	out   io.Writer
	fixed string // the prefix of every line; empty: by its level
}

// withPriorities returns stderr itself unless it is the journal.
func withPriorities(stderr io.Writer) io.Writer {
	if isJournaldFromEnv(stderr) {
		return journaldWriter{out: stderr}
	}
	return stderr
}

// AsError returns a command's stderr for an error message that has no level in its text.
func AsError(stderr io.Writer) io.Writer {
	if j, ok := stderr.(journaldWriter); ok {
		return journaldWriter{out: j.out, fixed: priorities["error"]}
	}
	return stderr
}

// Write makes one write, so that concurrent callers' lines stay whole. A stack trace has the priority of its record.
func (j journaldWriter) Write(p []byte) (int, error) {
	var out []byte
	var prefix string
	for line := range bytes.Lines(p) {
		if m := lineLevel.Compiled().FindSubmatch(line); m != nil {
			prefix = priorities[strings.ToLower(string(m[1]))]
		}
		out = append(append(out, cmp.Or(j.fixed, prefix)...), line...)
	}
	if _, err := j.out.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}
