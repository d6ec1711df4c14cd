package collector

import (
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/input/source"
)

// The values of Stats.Role.
const (
	RoleActive  = "active"  // reads the stream
	RoleStandby = "standby" // takes over when the active one is gone
)

const settingFailover = "LOGBRAID_FAILOVER"

// checkFailover finds the settings that a pair lacks.
func (rc *resolvedConfig) checkFailover(l *problem.List) {
	if !rc.Failover {
		return
	}
	if rc.Delivery != DeliveryStream {
		l.Add(settingDelivery, rc.Delivery, "must be stream with "+settingFailover, DeliveryStream)
	}
	if rc.Partitions == "" {
		l.Add(settingPartitions, "", "is needed with "+settingFailover, "0-3/12")
	}
	if name := rc.Stream.Name; streams.BaseName(name) == name {
		l.Add(settingStream, name, "must name the pair's own stream with "+settingFailover, name+"@a")
	}
}

// role is Stats.Role. Any goroutine may call it.
func (w *writer) role() string {
	switch watched, ok := w.source.(*source.MonitoredSource); {
	case !ok || !w.failover:
		return ""
	case watched.IsStandby():
		return RoleStandby
	}
	return RoleActive
}

// markRunsPossiblyElsewhere is called where the stream continues after messages that the partner has written. As after
// a restart, any open run may have continued or ended there.
func (w *writer) markRunsPossiblyElsewhere(g *commitGroup) {
	for _, r := range w.table.runs {
		if !r.isLocal && !r.pending.ended {
			next := r.pending
			next.mayHaveRecordsElsewhere = true
			g.advance(r, next)
		}
	}
	w.resetContactStates()
}
