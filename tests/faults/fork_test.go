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

// A forkSpec describes how much a program logs before it starts itself again, and how it does that.
type forkSpec struct {
	Ledger  string
	Records int
	Then    string // "exec": replace itself; "child": start a child that outlives it; "": log once more and close
}

// forkerMain is a program that starts itself again. The new one inherits the environment, and with it LOGBRAID_BUFFER_DIR,
// the worker name and the token, as well as any inheritable file descriptors.
func forkerMain(r *harness.Role) error {
	var spec forkSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	log, err := harness.NewLedgerPublisher(pub, spec.Ledger)
	if err != nil {
		return err
	}
	if err := log.LogRows(spec.Records, 0); err != nil {
		return err
	}
	r.Ready(pub.Identity().Run)
	if spec.Then == "" {
		<-r.Stopped()
		ctx, cancel := timeoutContext()
		defer cancel()
		return errors.Join(log.LogRows(spec.Records, 0), log.Close(ctx))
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

// A worker with unacknowledged records either re-executes itself, keeping its PID, or starts itself as a child and is then
// killed. The new program is a new run. It must not inherit the lock on the first run's buffer, so that buffer is delivered
// at once while the second run holds its own.
func TestWorkerForksAndExecutes(t *testing.T) { harness.EachDelivery(t, forkAndExec) }

func forkAndExec(t *testing.T, delivery string) {
	for _, then := range []string{"exec", "child"} {
		t.Run(then, func(t *testing.T) {
			t.Parallel()
			r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery})
			command := harness.Command{Name: "w1", Role: "forker", Spec: forkSpec{Ledger: r.Ledgers, Records: 1000, Then: then}}
			r.Env("w1")(&command)
			r.Master.Pause() // nothing is delivered before the second run starts
			p := harness.Start(t, command)
			t.Cleanup(func() { // after a failure, kill the child: it holds its parent's pipes open
				if !p.Exited() {
					_ = syscall.Kill(-p.Pid(), syscall.SIGKILL)
				}
			})
			var first, second string
			p.WaitReady(&first)
			p.WaitReady(&second)
			if first == second {
				t.Errorf("both are run %s", first)
			}
			if then == "child" {
				p.Signal(syscall.SIGKILL)
			}
			r.Master.Continue()
			if n := len(r.BufferFiles()); n != 2 && n != 1 {
				t.Errorf("%d buffers", n)
			}
			harness.Until(t, "the first run's buffer to be delivered while the second lives", func() bool { return len(r.BufferFiles()) == 1 })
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
			r.WaitDrained()
			for _, run := range r.Master.Stats().Runs {
				if run.Run == second && (!run.Ended || run.Written != 2000) {
					t.Errorf("the second run: %+v", run)
				}
			}
			r.Check()
		})
	}
}
