// Package program rewrites logbraid command names in messages to match the running executable.
//
// Help, hints and errors are written for "logbraid". The programs "collector" and "embedded" have the same commands under
// other names, and their users may not have "logbraid" installed.
package program

import (
	"os"
	"path/filepath"
	"strings"
)

// Hint returns text with each "logbraid COMMAND" replaced by this program's equivalent. Pass only logbraid's own text, and
// format user data into the result afterwards. In any program other than "collector" and "embedded", text is returned
// unchanged.
func Hint(text string) string {
	if len(os.Args) == 0 {
		return text
	}
	return HintFor(filepath.Base(os.Args[0]), text)
}

// Name returns the name of the program that provides the reading commands, such as "logs", for use as a message prefix.
func Name() string { return strings.TrimSuffix(Hint("logbraid logs"), " logs") }

// HintFor is like [Hint] for the executable with the given file name.
func HintFor(name, text string) string {
	name, archived := strings.CutPrefix(strings.TrimSuffix(name, ".exe"), "logbraid-")
	if name != "collector" && name != "embedded" {
		return text
	}
	prefix := ""
	if archived { // the names in release archives
		prefix = "logbraid-"
	}
	var b strings.Builder
	for {
		before, after, found := strings.Cut(text, "logbraid ")
		b.WriteString(before)
		if !found {
			return b.String()
		}
		end := strings.IndexFunc(after, func(r rune) bool { return r != '-' && (r < 'a' || r > 'z') })
		if end < 0 {
			end = len(after)
		}
		switch command := after[:end]; command {
		case "collect":
			b.WriteString(prefix + "collector run")
		case "demo":
			b.WriteString(prefix + "embedded")
		case "config", "drain", "errors", "exec", "fields", "healthcheck", "jobs", "join-token", "level", "logs", "otlp-env", "page",
			"query", "serve", "stats", "tasks", "top", "verify":
			b.WriteString(prefix + "collector " + command)
		default: // "logbraid run", which no other program has, or the product's name in a sentence
			b.WriteString("logbraid " + command)
		}
		text = after[end:]
	}
}
