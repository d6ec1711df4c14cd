//go:build integration

package launchers

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const guidePath = "../../docs/guides/several-machines.md"

// shown returns the guide's listing that contains text.
func shown(t *testing.T, text string) listing.Listing { return listing.Read(t, guidePath).With(text) }

// launcher returns the command in a row of the guide's table.
func launcher(t *testing.T, name string) string {
	t.Helper()
	row := regexp.MustCompile(`(?m)^\| ` + name + " \\| `(.*?)`").FindStringSubmatch(testutil.ReadFile(t, guidePath))
	if row == nil {
		t.Fatalf("the guide has no launcher %q", name)
	}
	return row[1]
}

// replace is strings.Replace for a part of a listing that must be there.
func replace(t *testing.T, text, part, with string) string {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("no %q in\n%s", part, text)
	}
	return strings.Replace(text, part, with, 1)
}

// recipe writes the guide's job.sh with another last line, and returns the command that runs it.
func (c *cluster) recipe(lastLine string) string {
	c.t.Helper()
	script := replace(c.t, shown(c.t, "# job.sh").Text, launcher(c.t, "Slurm"), lastLine)
	testutil.WriteExecutable(c.t, c.home("job.sh"), script)
	return shown(c.t, "-- bash job.sh").Script()
}

// withTask returns a cluster whose ./task is written in "Go" or "Python".
func withTask(t *testing.T, language string) *cluster {
	t.Helper()
	c := newCluster(t)
	if language == "Go" {
		testutil.Build(t, c.home("task"), "./testdata/task")
	} else {
		c.node1.run("install task.py task")
	}
	return c
}

func eachLanguage(t *testing.T, test func(*testing.T, *cluster)) {
	for _, language := range []string{"Go", "Python"} {
		t.Run(language, func(t *testing.T) { test(t, withTask(t, language)) })
	}
}

// checkComplete checks ./logs against the ledger, and that its verdict is "complete".
func (c *cluster) checkComplete(trials int) {
	c.t.Helper()
	c.checkLedger(c.home("logs"), trials)
	c.node1.run("logbraid verify logs")
}

func TestRecipeUnderEachLauncher(t *testing.T) {
	for name, trials := range map[string]int{"Slurm": 3, "Slurm job array": 3, "Open MPI": 3, "ssh": 1} {
		t.Run(name, func(t *testing.T) {
			if name == "Open MPI" {
				need(t, "/usr/bin/mpirun.openmpi", "openmpi-bin")
			}
			eachLanguage(t, func(t *testing.T, c *cluster) {
				c.node1.run(c.recipe(launcher(t, name)))
				c.checkComplete(trials)
				c.checkBlamed()
			})
		})
	}
}

func TestRecipeUnderDask(t *testing.T) {
	need(t, "/usr/bin/dask-worker", "python3-distributed")
	c := newCluster(t)
	c.node1.start("dask scheduler --host node1 --no-dashboard --scheduler-file dask.json")
	job := c.node1.start("export PYTHONPATH=$HOME\n" + c.recipe(launcher(t, "Dask")))
	c.node1.run("python3 dask_client.py")
	job.WaitOK()
	c.checkComplete(3)
}

func TestRecipeWithoutSharedLogDirectory(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		job := c.recipe("cd; " + launcher(t, "Slurm"))
		c.node1.run("cp job.sh /var/tmp; cd /var/tmp\n" + job + "logbraid verify logs")
		c.checkLedger(filepath.Join(c.dir, "node1/disk/logs"), 3)
	})
}

func TestSharedLogDirectoryNeedsNoScript(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		c.node1.run(shown(t, "-- srun").Script())
		c.checkComplete(3)
	})
}

// Two of the tasks inherit the variables of a wrapper that is on another host.
func TestJobArrayJoinsWithoutExec(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		c.node1.run(c.recipe(replace(t, launcher(t, "Slurm job array"), "logbraid exec -- ", "")))
		c.checkComplete(3)
		c.checkBlamed()
	})
}

// srun brings the tasks' stderr back to the master. On the master's own host Python needs exec, as the guide says.
func TestRemoteStepJoinsWithoutExec(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		c.node1.run(c.recipe("srun -N 2 --exclude node1 ./task"))
		c.checkComplete(2)
		c.checkBlamed()
	})
}

func TestJobArrayWithoutMaster(t *testing.T) {
	eachLanguage(t, func(t *testing.T, c *cluster) {
		c.node1.run("export SBATCH_WAIT=1\n" + shown(t, "SLURM_ARRAY_TASK_ID").Script() + "logbraid verify logs/*")
		c.checkLedger(c.home("logs/*"), 3)
	})
}

func TestJoinRunningMaster(t *testing.T) {
	c := newCluster(t)
	testutil.WriteExecutable(t, c.home("pipeline"), "#!/bin/sh\necho ready now; cat\n")
	testutil.WriteExecutable(t, c.home("load.py"), shown(t, "setup_logging()").Text)
	master := c.node1.start(shown(t, "./pipeline").Script())
	master.WaitLine("ready")
	for _, text := range []string{"python3 load.py", "--revoke"} {
		l := shown(t, text)
		if out := c.node1.run(l.Script()); !listing.Matches(l.Output(), out) {
			t.Errorf("the guide shows\n%sbut the output is\n%s", l.Text, out)
		}
	}
	master.CloseInput()
	master.WaitOK()
}
