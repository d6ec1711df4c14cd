// Package version says which logbraid this is, from what the Go toolchain
// writes into every binary.
package version

import (
	"cmp"
	"runtime/debug"
	"strings"
	"sync"
)

const module = "github.com/logbraid/logbraid"

// packaged is the version of a source distribution, which has no git history for Go to take one from. python/build_wheel.py
// sets it with the linker's -X.
var packaged string

// Info is what the binary knows about its making.
type Info struct {
	Version string `json:"version"` // v1.2.3, for a build between releases with the time and the revision; or "devel"
	Go      string `json:"go"`
	NATS    string `json:"nats"` // of nats.go

	// Of our own programs, built in a git checkout.
	Revision string `json:"revision,omitempty"`
	Modified bool   `json:"modified,omitempty"`
	Time     string `json:"time,omitempty"`
}

// Get works in our own programs and in programs that import logbraid.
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
