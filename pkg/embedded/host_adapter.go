package embedded

import (
	"log/slog"
	"os/exec"
	"time"

	"github.com/logbraid/logbraid/internal/wrap/host"
)

func init() { host.Of = func(m any) host.Master { return hostAdapter{m.(*Master)} } }

// hostAdapter implements [host.Master].
type hostAdapter struct{ master *Master }

func (a hostAdapter) HideFromConsole(run string) { a.master.runsHiddenFromConsole.Store(run, true) }

func (a hostAdapter) Joined() bool { return a.master.startedAsFollower }

func (a hostAdapter) Supervise(name string, cmd *exec.Cmd) func(host.CommandEnd) {
	return a.master.supervise(name, cmd)
}

func (a hostAdapter) LogStartFailure(name string, env []string, err error) {
	a.master.logStartFailure(exitState{Worker: name, Fields: fieldsInEnv(env), Shown: true}, err)
}

func (a hostAdapter) SetJobEnded(at time.Time, attrs ...slog.Attr) {
	a.master.jobBoundaries.setEnd(a.master.jobBoundaries.EndRecord(at, attrs...))
}

func (a hostAdapter) SetJobDied(attrs ...slog.Attr) {
	a.master.jobBoundaries.setEnd(a.master.jobBoundaries.DeathRecord(attrs...))
}

// stalledCloseTimeout leaves Close the time to notice that the log has come back.
const stalledCloseTimeout = 250 * time.Millisecond

func (a hostAdapter) MarkStalled() {
	a.master.closeTimeout = min(a.master.closeTimeout, stalledCloseTimeout)
}
