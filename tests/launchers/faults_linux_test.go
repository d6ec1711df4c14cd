//go:build integration

package launchers

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

const defaultBufferDir = "~/.local/state/logbraid"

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
		if strings.HasPrefix(r.Msg, "panic: ") && slices.ContainsFunc(entries, func(e entry) bool { return e.Trial == r.Trial }) {
			continue // a panic has no host; the record of the death that follows has it
		}
		if r.Trial != 0 && r.Logger != "task" {
			got[blame{r.Trial, r.Host}] = true
		}
	}
	if !maps.Equal(got, want) {
		c.t.Errorf("the log blames %v, want %v:\n%s", got, want, c.node1.run("logbraid logs --level warn"))
	}
}

// checkNamed is checkBlamed for one entry, whose trial and host "logbraid errors" must show too.
// That command must end with exitCode, which is 3 if records may be missing.
func (c *cluster) checkNamed(e entry, exitCode int) {
	c.t.Helper()
	c.checkBlamed(e)
	want := regexp.MustCompile(fmt.Sprintf(`trial=%d\b.* on %s\b`, e.Trial, e.Host))
	out := c.node1.run(fmt.Sprintf("code=0; logbraid errors || code=$?; [ $code = %d ]", exitCode))
	c.t.Logf("logbraid errors:\n%s", out)
	if !want.MatchString(out) {
		c.t.Errorf("no error matches %s", want)
	}
}

// startHanging starts a job whose task on node2 hangs, and waits until the others have ended and the log has every record.
func (c *cluster) startHanging(command string) (job *harness.Process, hanging entry) {
	c.t.Helper()
	job = c.node1.start("export FAULT_node2=hang\n" + command)
	hanging = c.node2.awaitEntry("waiting")
	c.node1.await(`grep -c '"logger":"task"' logs/app.jsonl`, `^301$`)
	for _, h := range []*host{c.node1, c.node3} {
		h.awaitNoTask()
	}
	return job, hanging
}

func (h *host) awaitNoTask() {
	h.t.Helper()
	h.await("pgrep --count --full '^[^ ]*logbraid exec'", `^0$`)
}

// awaitSavedTask waits until the open task is beside its buffer. On a network file system that takes up to a second.
func (h *host) awaitSavedTask(bufferDir string, e entry) {
	h.t.Helper()
	h.await("find "+bufferDir+" -name '*.tasks' -exec cat {} +", fmt.Sprintf(`trial\W+%d\b`, e.Trial))
}

func TestCrashNamesTrialAndHost(t *testing.T) {
	crash := func(t *testing.T, c *cluster, launch string) {
		if out, err := c.node1.try("export FAULT_node2=crash\n" + c.recipe(launch)); err == nil {
			t.Errorf("the job has succeeded:\n%s", out)
		}
		crashed := c.node2.awaitEntry("step done")
		c.checkComplete(3)
		c.checkNamed(crashed, 0)
	}
	eachLanguage(t, func(t *testing.T, c *cluster) { crash(t, c, launcher(t, "Slurm")) })
	t.Run("Python without exec", func(t *testing.T) {
		crash(t, withTask(t, "Python"), replace(t, launcher(t, "Slurm job array"), "logbraid exec -- ", ""))
	})
}

func TestHangNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		job, hanging := c.startHanging(c.recipe(launcher(t, "Slurm")))
		tasks := shown(t, "$ logbraid tasks").Script()
		c.node1.await(tasks, fmt.Sprintf(`^worker +host +pid +age +fields\nw1 +node2 +%d +\S+ +trial=%d$`, hanging.PID, hanging.Trial))
		c.node3.await(tasks, "node1") // where to ask
		c.node2.run(fmt.Sprint("kill -ABRT ", hanging.PID))
		job.Wait()
		c.checkComplete(3)
		c.checkNamed(hanging, 0)
	})
}

// The master is part of the batch job, so it gets the SIGTERM too.
func TestScancelNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		job, hanging := c.startHanging("sbatch -N 3 --wrap '" + c.recipe(launcher(t, "Slurm")) + "'")
		job.WaitOK()
		c.node1.run("scancel --user ada")
		c.node1.await("squeue --noheader", `^$`)
		c.checkComplete(3)
		c.checkNamed(hanging, 0)
	})
}

// Slurm signals each process of a step, so the wrapper must not forward its copy.
func TestScancelSignalArrivesOnce(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		job, hanging := c.startHanging(c.recipe(launcher(t, "Slurm")))
		c.node2.run(fmt.Sprint("kill -STOP ", hanging.Parent)) // or the kernel may merge the two signals
		c.node1.run("scancel --signal USR1 --user ada")
		c.node2.awaitEntry("checkpoint saved")
		c.node2.run(fmt.Sprint("kill -CONT ", hanging.Parent))
		c.node2.run(fmt.Sprint("kill -USR2 ", hanging.Parent)) // to the wrapper alone; it follows any forwarded USR1
		job.WaitOK()
		if n := len(c.node2.entries("checkpoint saved")); n != 1 {
			t.Errorf("the task got %d signals, want 1", n)
		}
		c.checkComplete(3)
		c.checkBlamed()
	})
}

func TestKilledStepNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		job, hanging := c.startHanging(c.recipe(launcher(t, "Slurm")))
		c.node2.awaitSavedTask(defaultBufferDir, hanging)
		c.node1.run("scancel --signal KILL $(squeue --steps --noheader --format %i)")
		job.Wait()
		c.node2.awaitNoTask()
		c.node1.run(c.recipe(shown(t, "logbraid drain").Script()))
		c.checkLedger(c.home("logs"), 3)
		c.checkNamed(hanging, 3)
	})
}

// loseNode2 cuts node2's power during a task, and ends the master once that has noticed. Buffers are in bufferDir, if it is set.
func (c *cluster) loseNode2(bufferDir string) (lost entry) {
	c.t.Helper()
	// Slurm takes minutes to give up on a node, so the master waits for its input instead.
	launch := "sbatch -N 3 --no-requeue --wrap '" + launcher(c.t, "Slurm") + "'; cat"
	if bufferDir != "" {
		launch = "export LOGBRAID_BUFFER_DIR=" + bufferDir + "\n" + launch
	}
	master, lost := c.startHanging(c.recipe(launch))
	c.node2.awaitSavedTask(cmp.Or(bufferDir, defaultBufferDir), lost)
	c.node2.powerOff()
	c.node1.await("logbraid errors", ` w1 .*worker vanished.* on node2\b`)
	master.CloseInput()
	master.WaitOK()
	c.node1.await("logbraid verify logs", `(?m)^unknown`)
	return lost
}

func TestLostNodeNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		t.Parallel() // it mostly waits
		lost := c.loseNode2("")
		drain := c.recipe(replace(t, shown(t, "logbraid drain").Script(), "node2", "node3"))
		// The buffers in the shared home are node2's until their lease has expired.
		c.node1.await(drain+"sleep 5; find "+defaultBufferDir+" -name '*.ring' | wc -l", `\n0$`)
		c.checkLedger(c.home("logs"), 3)
		c.checkNamed(lost, 3)
	})
}

func TestRebootedNodeNamesTrialAndHost(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		t.Parallel() // it mostly waits
		const localDisk = "/var/tmp/buffers"
		lost := c.loseNode2(localDisk)
		c.node2.boot()
		c.node1.run(c.recipe(replace(t, shown(t, "logbraid drain").Script(), defaultBufferDir, localDisk)))
		c.checkLedger(c.home("logs"), 3)
		c.checkNamed(lost, 3)
	})
}
