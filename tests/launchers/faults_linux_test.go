package launchers

import (
	"fmt"
	"maps"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// checkBlamed checks that logbraid's own records name the trials of these entries, each with its host, and no other trial.
func (c *cluster) checkBlamed(entries ...entry) {
	c.t.Helper()
	type blame struct {
		trial int
		host  string
	}
	want := map[blame]bool{}
	for _, e := range entries {
		want[blame{e.Trial, e.Host}] = true
	}
	got := map[blame]bool{}
	for _, r := range readLines[record](c.t, c.home("logs/app.jsonl")) {
		if r.Trial != 0 && r.Logger != "task" {
			got[blame{r.Trial, r.Host}] = true
		}
	}
	if !maps.Equal(got, want) {
		c.t.Errorf("the log blames %v, want %v:\n%s", got, want, c.node1.run("logbraid logs --level warn"))
	}
}

// awaitError waits until "logbraid errors" names the entry's trial and host.
func (c *cluster) awaitError(e entry) {
	c.t.Helper()
	c.node1.await("logbraid errors", fmt.Sprintf(`trial=%d\b.* on %s\b`, e.Trial, e.Host))
}

// startHanging starts a job whose task on node2 hangs, and waits until the others have ended and the log has every record.
// The master runs until its input is closed.
func (c *cluster) startHanging(launch string) (master *harness.Process, hanging entry) {
	c.t.Helper()
	master = c.node1.start("export FAULT_node2=hang\n" + c.recipe(launch+" </dev/null &\ncat"))
	hanging = c.node2.awaitEntry("waiting")
	c.node1.await(`grep -c '"logger":"task"' logs/app.jsonl`, `^301$`)
	for _, h := range []*host{c.node1, c.node3} {
		h.await("pgrep --count --full '^[^ ]*logbraid exec'", `^0$`)
	}
	return master, hanging
}

// finish ends the master of startHanging, after Slurm's jobs.
func (c *cluster) finish(master *harness.Process) {
	c.t.Helper()
	c.node1.await("pgrep --count --exact 'srun|sbatch'", `^0$`)
	c.node1.await("squeue --noheader", `^$`)
	master.CloseInput()
	master.WaitOK()
}

// awaitSavedTask waits until the open task is beside its buffer. On a network file system that takes up to a second.
func (c *cluster) awaitSavedTask(e entry) {
	c.t.Helper()
	c.node1.await("find .local/state/logbraid -name '*.tasks' -exec cat {} +", fmt.Sprintf(`trial\W+%d\b`, e.Trial))
}

// drain delivers node2's buffers as the guide says, to a new master on another port.
func (c *cluster) drain() {
	c.t.Helper()
	c.node1.run(c.recipe(shown(c.t, "logbraid drain").Script()))
}

func TestCrashNamesTrialAndHost(t *testing.T) {
	crash := func(t *testing.T, c *cluster, launch string) {
		if out, err := c.node1.try("export FAULT_node2=crash\n" + c.recipe(launch)); err == nil {
			t.Errorf("the job has succeeded:\n%s", out)
		}
		crashed := c.node2.awaitEntry("step done")
		c.checkComplete(3)
		c.checkBlamed(crashed)
		c.awaitError(crashed)
	}
	eachLanguage(t, func(t *testing.T, c *cluster) { crash(t, c, launcher(t, "Slurm")) })
	t.Run("Python without exec", func(t *testing.T) {
		crash(t, withTask(t, "Python"), replace(t, launcher(t, "Slurm job array"), "logbraid exec -- ", ""))
	})
}

func TestHangNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		master, hanging := c.startHanging(launcher(t, "Slurm"))
		tasks := shown(t, "$ logbraid tasks").Script()
		c.node1.await(tasks, fmt.Sprintf(`^worker +host +pid +age +fields\nw1 +node2 +%d +\S+ +trial=%d$`, hanging.PID, hanging.Trial))
		c.node3.await(tasks, "node1") // where to ask
		c.node2.run(fmt.Sprint("kill -ABRT ", hanging.PID))
		c.finish(master)
		c.checkComplete(3)
		c.checkBlamed(hanging)
		c.awaitError(hanging)
	})
}

func TestScancelNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		master, hanging := c.startHanging("sbatch --wait -N 3 --wrap '" + launcher(t, "Slurm") + "'")
		c.node1.run("scancel --user ada")
		c.finish(master)
		c.checkComplete(3)
		c.checkBlamed(hanging)
		c.awaitError(hanging)
	})
}

// Slurm signals each process of a step, so the wrapper must not forward its copy.
func TestScancelSignalArrivesOnce(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		master, hanging := c.startHanging(launcher(t, "Slurm"))
		c.node2.run(fmt.Sprint("kill -STOP ", hanging.Parent)) // or the kernel may merge the two signals
		c.node1.run("scancel --signal USR1 --user ada")
		c.node2.awaitEntry("checkpoint saved")
		c.node2.run(fmt.Sprint("kill -CONT ", hanging.Parent))
		c.node2.run(fmt.Sprint("kill -USR2 ", hanging.Parent)) // to the wrapper alone; it follows any forwarded USR1
		c.finish(master)
		if n := len(c.node2.entries("checkpoint saved")); n != 1 {
			t.Errorf("the task got %d signals, want 1", n)
		}
		c.checkComplete(3)
		c.checkBlamed()
	})
}

func TestKilledStepNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		master, hanging := c.startHanging(launcher(t, "Slurm"))
		c.awaitSavedTask(hanging)
		c.node1.run("scancel --signal KILL $(squeue --steps --noheader --format %i)")
		c.finish(master)
		c.drain()
		c.checkLedger(c.home("logs"), 3)
		c.checkBlamed(hanging)
		c.awaitError(hanging)
	})
}

func TestLostNodeNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		t.Parallel() // it mostly waits
		master, hanging := c.startHanging(launcher(t, "Slurm"))
		c.awaitSavedTask(hanging)
		c.node2.powerOff()
		c.node1.await("logbraid errors", ` w1 .*worker vanished.* on node2\b`)
		if out, err := c.node1.try("logbraid verify logs"); err == nil {
			t.Errorf("the log counts as complete without node2:\n%s", out)
		}
		c.node2.boot()
		c.finish(master)
		c.drain()
		c.checkLedger(c.home("logs"), 3)
		c.checkBlamed(hanging)
		c.awaitError(hanging)
	})
}
