// Package version reports the logbraid version, from the build information that the Go toolchain embeds in every binary.
package version

import (
	"cmp"
	"runtime/debug"
	"strings"
	"sync"
)

const module = "github.com/logbraid/logbraid"

// packaged is the version of a source distribution, which has no git history for Go to derive one from.
// python/build_wheel.py sets it with the linker's -X flag.
var packaged string

// Info describes how the binary was built.
type Info struct {
	Version string `json:"version"` // v1.2.3, a pseudo-version between releases, or "devel"
	Go      string `json:"go"`
	NATS    string `json:"nats"` // of nats.go

	// These are set only in logbraid's own programs, when built in a git checkout.
	Revision string `json:"revision,omitempty"`
	Modified bool   `json:"modified,omitempty"`
	Time     string `json:"time,omitempty"`
}

// Get returns the build information. It works in logbraid's own programs and in programs that import logbraid.
var Get = sync.OnceValue(func() Info {
	info := Info{Version: cmp.Or(packaged, "devel")}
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
