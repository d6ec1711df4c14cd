package embedded

import (
	"os/exec"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/wrap/host"
	"github.com/logbraid/logbraid/pkg/record"
)

func init() { host.Of = func(m any) host.Master { return inside{m.(*Master)} } }

// inside implements [host.Master].
type inside struct{ m *Master }

func (in inside) Shown(run string) { in.m.shown.Store(run, true) }

func (in inside) Joined() bool { return in.m.standby != nil }

func (in inside) Supervise(name string, cmd *exec.Cmd) func(host.End) {
	return in.m.supervise(name, cmd)
}

func (in inside) NotStarted(name string, env []string, err error) {
	in.m.notStarted(note{Worker: name, Fields: fieldsOf(env), Shown: true}, err)
}

// forConsole reports whether the console handlers get the records of a run. Those of other jobs do not belong on
// this one's standard error.
func (m *Master) forConsole(id record.Identity) bool {
	_, shown := m.shown.Load(id.Run)
	job := wire.JobOf(id.Run)
	return !shown && (job == "" || job == m.job)
}
