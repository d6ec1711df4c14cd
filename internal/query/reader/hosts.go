package reader

import (
	"slices"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// HasSeveralHosts reports whether a collector of the log has had a worker on another host.
func (l *Log) HasSeveralHosts() bool {
	return slices.ContainsFunc(l.nativeSources(), func(s Source) bool {
		if s.isRemote() {
			return s.remote.info.SeveralHosts
		}
		return layout.HasSeveralHosts(s.Dir)
	})
}
