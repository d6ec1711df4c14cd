package collector

import (
	"strings"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// recordHost remembers the host that a run has named. If that is not the collector's, it marks the log, so that readers
// show hosts: ordinary records have none, so the files alone cannot tell.
func (w *writer) recordHost(r *runState, host string) {
	if host == "" || host == r.host {
		return
	}
	r.host = strings.Clone(host) // it is a part of the message's header
	if host != machine.HostName() {
		_ = layout.MarkSeveralHosts(w.dir.Path()) // the next run retries
	}
}
