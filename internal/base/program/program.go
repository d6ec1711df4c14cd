// Package program describes the running executable: its version, and the names of its commands.
//
// Help, hints and errors are written for "logbraid". The programs "collector" and "embedded" have the same commands under
// other names, and their users may not have "logbraid" installed.
package program

import (
	"cmp"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
)

// RewriteCommands returns text with each "logbraid COMMAND" replaced by this program's equivalent. Pass only logbraid's own
// text, and format user data into the result afterwards. In any program other than "collector" and "embedded", text is
// returned unchanged.
func RewriteCommands(text string) string {
	if len(os.Args) == 0 {
		return text
	}
	return RewriteCommandsFor(filepath.Base(os.Args[0]), text)
}

// Name returns the name of the program that provides the reading commands, such as "logs", for use as a message prefix.
func Name() string { return strings.TrimSuffix(RewriteCommands("logbraid logs"), " logs") }

// RewriteCommandsFor is like [RewriteCommands] for the executable with the given file name.
func RewriteCommandsFor(name, text string) string {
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
		case "config", "drain", "errors", "exec", "fields", "healthcheck", "jobs", "join-token", "level", "logs", "mute", "otlp-env",
			"page", "query", "resolve", "serve", "stats", "tasks", "top", "verify":
			b.WriteString(prefix + "collector " + command)
		default: // "logbraid run", which no other program has, or the product's name in a sentence
			b.WriteString("logbraid " + command)
		}
		text = after[end:]
	}
}

const module = "github.com/logbraid/logbraid"

// packagedVersion is the version of a source distribution or an image, which has no git history for Go to derive one from.
// python/build_wheel.py and the Dockerfile set it with the linker's -X flag.
var packagedVersion string

// BuildInfo describes how the binary was built.
type BuildInfo struct {
	Version string `json:"version"` // v1.2.3, a pseudo-version between releases, or "devel"
	Go      string `json:"go"`
	NATS    string `json:"nats"` // of nats.go

	// These are set only in logbraid's own programs, when built in a git checkout.
	Revision string `json:"revision,omitempty"`
	Modified bool   `json:"modified,omitempty"`
	Time     string `json:"time,omitempty"`
}

// ReadBuildInfo returns the build information. It works in logbraid's own programs and in programs that import logbraid.
var ReadBuildInfo = sync.OnceValue(func() BuildInfo {
	info := BuildInfo{Version: cmp.Or(packagedVersion, "devel")}
	build, ok := debug.ReadBuildInfo()
	if !ok {
		return info
	}
	info.Go = strings.TrimPrefix(build.GoVersion, "go")
	for _, m := range append(build.Deps, &build.Main) {
		switch {
		case m.Path == module && m.Version != "" && m.Version != "(devel)":
			info.Version = m.Version
		case m.Path == "github.com/nats-io/nats.go":
			info.NATS = m.Version
		}
	}
	if build.Main.Path == module {
		vcs := map[string]string{}
		for _, s := range build.Settings {
			vcs[s.Key] = s.Value
		}
		info.Revision, info.Modified, info.Time = vcs["vcs.revision"], vcs["vcs.modified"] == "true", vcs["vcs.time"]
	}
	return info
})
