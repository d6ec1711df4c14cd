//go:build unix

package harness

import (
	"syscall"
	"testing"
)

func TestMain(m *testing.M) { Main(m.Run, testRoles) }

// No child may outlive the tests: a role exits when its stdin closes.
func TestHelperProcessExitsWithItsParent(t *testing.T) {
	p := Start(t, Command{Role: "idle"})
	p.WaitReady(nil)
	p.CloseInput()
	if code := p.Wait(); code != 97 {
		t.Errorf("exit code %d", code)
	}
}

func TestGroupKillEndsAllMembers(t *testing.T) {
	g := NewGroup(t)
	a := Start(t, Command{Role: "idle", Group: g})
	b := Start(t, Command{Role: "idle", Group: g})
	a.WaitReady(nil)
	b.WaitReady(nil)
	g.Kill()
	for _, p := range []*Process{a, b} {
		p.Wait()
		if s := p.ProcessState().Sys().(syscall.WaitStatus); s.Signal() != syscall.SIGKILL {
			t.Errorf("ended with %v", p.State())
		}
	}
}
