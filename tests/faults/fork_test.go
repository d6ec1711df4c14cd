//go:build unix

package faults

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

// A forkSpec says what a program logs before it starts itself anew, and how it does that.
type forkSpec struct {
	Ledger  string
	Records int
	Then    string // "exec": in its own place; "child": as a child, which outlives it; "": it logs once more, and closes
}

// playForker is a program that starts itself again, with its environment and what descriptors the system lets it have: with
// LOGBRAID_BUFFER_DIR, a name and a token that are those of its parent.
func playForker(r *harness.Role) error {
	var spec forkSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	log, err := harness.NewLedgered(pub, spec.Ledger)
	if err != nil {
		return err
	}
	if err := log.Rows(spec.Records, 0); err != nil {
		return err
	}
	r.Ready(pub.Identity().Run)
	if spec.Then == "" {
		<-r.Stopped()
		ctx, cancel := guarded()
		defer cancel()
		return errors.Join(log.Rows(spec.Records, 0), log.Close(ctx))
	}
	next := spec
	next.Then = ""
	env, err := harness.RoleEnv("forker", next)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if spec.Then == "exec" {
		return syscall.Exec(self, os.Args[:1], append(os.Environ(), env...))
	}
	child := exec.Command(self)
	child.Env = append(os.Environ(), env...)
	child.Stdin, child.Stdout, child.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := child.Start(); err != nil {
		return err
	}
	select {} // until it is killed
}

// A worker whose records nobody has acknowledged executes itself anew, with the same process id, and one starts itself as a
// child and is killed while the child lives on. What comes is a new run; the lock on the buffer of the first goes with the first, so
// that what it left is delivered at once, while the second holds its own.
func TestWorkerForksAndExecutes(t *testing.T) { harness.Both(t, forkAndExec) }

func forkAndExec(t *testing.T, delivery string) {
	for _, then := range []string{"exec", "child"} {
		t.Run(then, func(t *testing.T) {
			t.Parallel()
			r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery})
			command := harness.Command{Name: "w1", Role: "forker", Spec: forkSpec{Ledger: r.Ledgers, Records: 1000, Then: then}}
			r.Env("w1")(&command)
			r.Master.Pause() // nothing is delivered before the program is another
			p := harness.Start(t, command)
			t.Cleanup(func() { // the child, when something went wrong: it holds the pipes of its parent
				if !p.Exited() {
					_ = syscall.Kill(-p.Pid(), syscall.SIGKILL)
				}
			})
			var first, second string
			p.Ready(&first)
			p.Ready(&second)
			if first == second {
				t.Errorf("both are run %s", first)
			}
			if then == "child" {
				p.Signal(syscall.SIGKILL)
			}
			r.Master.Continue()
			if n := len(r.Left()); n != 2 && n != 1 {
				t.Errorf("%d buffers", n)
			}
			harness.Until(t, "the first run's buffer to be delivered while the second lives", func() bool { return len(r.Left()) == 1 })
			r.Master.CatchUp()
			for _, run := range r.Master.Stats().Runs {
				if run.Run == first && (!run.Ended || run.Written < 1000 || run.Lost+run.Dropped > 0) {
					t.Errorf("the first run: %+v", run)
				}
			}
			p.Send("stop")
			if code := p.Wait(); then == "exec" && code != 0 {
				t.Errorf("ended with %v\n%s", p.State(), p.Output())
			}
			r.Drained()
			for _, run := range r.Master.Stats().Runs {
				if run.Run == second && (!run.Ended || run.Written != 2000) {
					t.Errorf("the second run: %+v", run)
				}
			}
			r.Check()
		})
	}
}
