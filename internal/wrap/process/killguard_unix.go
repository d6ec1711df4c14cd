//go:build unix

package process

import (
	"fmt"
	"io"
	"os"
	"os/exec"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// A killGuard passes on a SIGKILL from our process group to the command's, which this process cannot do once it is killed. The
// guard consists of two idle shells:
//
//	this process ── pipe ──> sentinel, in our group ── pipe ──> killer, in a group of its own
//
// The sentinel gets the ID of the command's group, and passes it on. If it then dies, the killer kills that group. If only this
// process dies, the sentinel stays, since timeout(1) kills its child first, and the group next. It leaves within a second of the
// command's end, because the shells may have inherited a lock. The command may then be a zombie that a container never reaps.
//
// The methods do nothing on a nil receiver.
type killGuard struct {
	sentinel, killer *exec.Cmd
	toSentinel       io.Writer
}

const (
	// Only SIGKILL may end the shells. This process forwards the other signals, which the command may handle.
	ignoreSignalsScript = `s=0; while [ $((s += 1)) -le 64 ]; do command trap '' $s; done; trap - CHLD
`
	sentinelScript = `read -r group || exit; echo "$group"; read -r _
while sleep 1 && kill -0 "$group" && ! grep -q ') Z ' "/proc/$group/stat"; do :; done; echo`
	killerScript = `read -r group || exit; read -r _ || kill -9 "-$group"`

	// killGuardName must not match "pkill -9 -f logbraid", which is no kill of the group.
	killGuardName = "kill-guard"
)

// startKillGuard returns nil if there is no shell, or if a kill of this process ends its whole container anyway.
func startKillGuard() *killGuard {
	if os.Getpid() == 1 {
		return nil
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil
	}
	defer filesystem.CloseAll(r, w)
	g := &killGuard{
		sentinel: helperShell(killGuardName, ignoreSignalsScript+sentinelScript),
		killer:   helperShell(killGuardName, ignoreSignalsScript+killerScript),
	}
	g.sentinel.Stdout = w
	g.killer.Stdin = r
	setNewGroup(g.killer)
	g.toSentinel, err = g.sentinel.StdinPipe()
	if err != nil || g.sentinel.Start() != nil || g.killer.Start() != nil {
		g.stop()
		return nil
	}
	return g
}

// watch names the command, which leads its group.
func (g *killGuard) watch(command *os.Process) {
	if g != nil {
		_, _ = fmt.Fprintln(g.toSentinel, command.Pid) // if the sentinel is gone, the killer has exited too
	}
}

// stop ends the shells, and leaves the command's group running.
func (g *killGuard) stop() {
	if g == nil {
		return
	}
	for _, shell := range []*exec.Cmd{g.killer, g.sentinel} { // the killer must not see the sentinel die
		if shell.Process != nil {
			_ = shell.Process.Kill()
			_ = shell.Wait()
		}
	}
}
