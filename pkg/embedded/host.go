package embedded

import (
	"log/slog"
	"os/exec"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/wrap/host"
	"github.com/logbraid/logbraid/pkg/record"
)

func init() { host.Of = func(m any) host.Master { return hostAdapter{m.(*Master)} } }

// hostAdapter implements [host.Master].
type hostAdapter struct{ m *Master }

func (in hostAdapter) Shown(run string) { in.m.shown.Store(run, true) }

func (in hostAdapter) Joined() bool { return in.m.joined }

func (in hostAdapter) Supervise(name string, cmd *exec.Cmd) func(host.CommandEnd) {
	return in.m.supervise(name, cmd)
}

func (in hostAdapter) NotStarted(name string, env []string, err error) {
	in.m.notStarted(exitState{Worker: name, Fields: fieldsOf(env), Shown: true}, err)
}

func (in hostAdapter) Ends(at time.Time, how ...slog.Attr) {
	in.m.records.setEnd(in.m.records.Ended(at, how...))
}

func (in hostAdapter) Died(how ...slog.Attr) { in.m.records.setEnd(in.m.records.Died(how...)) }

// stalledTimeout leaves Close the time to notice that the log has come back.
const stalledTimeout = 250 * time.Millisecond

func (in hostAdapter) Stalled() { in.m.closeTimeout = min(in.m.closeTimeout, stalledTimeout) }

// forConsole reports whether the console handlers get the records of a run. Those of other jobs do not belong on
// this one's standard error.
func (m *Master) forConsole(id record.Identity) bool {
	_, shown := m.shown.Load(id.Run)
	job := wire.JobOf(id.Run)
	return !shown && (job == "" || job == m.job)
}
