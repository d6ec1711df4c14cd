package cli

import (
	"bytes"
	"cmp"
	"io"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// priorities are the line prefixes of sd-daemon(3). A line without one has the unit's default, normally info.
var priorities = map[string]string{"warn": "<4>", "warning": "<4>", "error": "<3>", "fatal": "<2>", "panic": "<2>"}

// lineLevelPattern matches the level in a diagnostic, or in a console handler's text or JSON line.
var lineLevelPattern = lazyregexp.New(`^(?:time=\S+ level=|\d{4}-\S+ |\{"time":"[^"]*","level":"|logbraid: )(\w+)`)

// A journaldWriter prefixes logbraid's own lines with their priority for systemd's journal. Each Write must begin a line. A
// wrapped command's output does not pass through it.
type journaldWriter struct {
	out         io.Writer
	fixedPrefix string // the prefix of every line; if empty, each line's level decides
}

// withJournaldPriorities wraps stderr in a journaldWriter if it is connected to systemd's journal.
func withJournaldPriorities(stderr io.Writer) io.Writer {
	if isJournaldFromEnv(stderr) {
		return journaldWriter{out: stderr}
	}
	return stderr
}

// ErrorWriter returns a writer to stderr whose lines have error priority in systemd's journal. Use it for error messages that
// have no level in their text.
func ErrorWriter(stderr io.Writer) io.Writer {
	if j, ok := stderr.(journaldWriter); ok {
		return journaldWriter{out: j.out, fixedPrefix: priorities["error"]}
	}
	return stderr
}

// Write makes one write, so that concurrent callers' lines stay whole. A stack trace has the priority of its record.
func (j journaldWriter) Write(p []byte) (int, error) {
	var out []byte
	var prefix string
	for line := range bytes.Lines(p) {
		if m := lineLevelPattern.Compiled().FindSubmatch(line); m != nil {
			prefix = priorities[strings.ToLower(string(m[1]))]
		}
		out = append(append(out, cmp.Or(j.fixedPrefix, prefix)...), line...)
	}
	if _, err := j.out.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}
