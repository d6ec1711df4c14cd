//go:build integration

package programs

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func newLoneCell(t *testing.T) *cell {
	c := newCell(t, entry{launcher: loneWorker, location: remoteLog})
	c.prepare()
	c.env = append(c.env, "LOGBRAID_BUFFER_DIR="+c.path("state"))
	return c
}

func TestRestartedGoWorkerLogsTasksOfPredecessor(t *testing.T) {
	t.Parallel()
	endings := maps.Clone(goTaskEndings)
	delete(endings, "sibling")
	endings["exit 0"] = "17 died"                     // only a parent learns the status
	endings["Ctrl-C"], endings["time limit"] = "", "" // it closes
	for ending, want := range endings {
		t.Run(ending, func(t *testing.T) {
			if ending != "panic" && ending != "panic in a pool" {
				long.Full(t)
			}
			c := newLoneCell(t)
			c.runToEnd(ending, harness.Command{Role: "go tasks", Spec: ending})
			next := c.startControlled()
			harness.Until(t, "the predecessor's files to go", func() bool {
				files, _ := filepath.Glob(c.path("state/*.ring"))
				return len(files) == 1
			})
			c.equal("exit code", next.end(), 0)
			c.equal("tasks", c.namedGoTasks(), want)
			left, _ := filepath.Glob(c.path("state/*"))
			c.equal(fmt.Sprint("files left: ", left), len(left), 0)
			c.wantComplete()
		})
	}
}

func TestGoMasterOwnTasksAreLogged(t *testing.T) {
	t.Parallel()
	for _, where := range []logLocation{ownLog, sharedLog, remoteLog} {
		for _, ending := range []string{"KILL", "panic", "panic in a pool"} {
			t.Run(fmt.Sprintf("%s/%s", where, ending), func(t *testing.T) {
				if where != ownLog {
					long.Full(t)
				}
				c := newCell(t, entry{launcher: "main", location: where})
				c.prepare()
				c.runToEnd(ending, harness.Command{Role: "master's tasks", Spec: ending})
				c.runToEnd("return", harness.Command{Role: "master's tasks", Spec: "return"})
				c.wantComplete()
				c.equal("tasks", c.namedGoTasks(), goTaskEndings[ending])
			})
		}
	}
}

func TestDrainAddsNoDeathUnderMasterOrWrapper(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"exec", "run", "Command", "WorkerEnv"} {
		t.Run(way, func(t *testing.T) {
			if way != "exec" {
				long.Costly(t)
			}
			c := newLoneCell(t)
			start := harness.Command{Role: "go task master", Spec: taskMasterSpec{way, "KILL"}}
			if way == "exec" || way == "run" {
				start = harness.Command{Role: "go tasks", Spec: "KILL", Args: c.logbraid(way, "--")}
			}
			c.runToEnd("KILL", start)
			c.drainBuffers()
			log := c.log()
			c.equal("records: "+log.messages(), len(log), 1)
			c.equal("tasks", c.namedGoTasks(), "17 died")
		})
	}
}

func TestVanishedGoWorkerDiesOnceWithTwoDrainers(t *testing.T) {
	long.Full(t) // it waits for the heartbeat timeout
	c := newLoneCell(t)
	worker := c.startControlled()
	worker.do("rows 1 1")
	c.wantRows(1)
	worker.Kill()
	harness.Until(t, "the warning", func() bool { return strings.Contains(c.read("logs/app.jsonl"), "worker vanished") })
	other := c.program(c.logbraid("drain", c.path("state"))...)
	c.drainBuffers()
	other.WaitOK()
	c.equal("tasks", c.namedGoTasks(), "17 died")
	c.equal("the timeline", c.failuresOn(c.serve(), "etl"), "[died]")
	c.wantComplete()
}

func TestGoTasksSurviveFullDisk(t *testing.T) {
	long.Costly(t)
	if err := harness.CanMount(); err != nil {
		t.Skip(err)
	}
	c, disk := newLoneCell(t), harness.MountTmpfs(t, 4<<20).Dir
	c.equal("link", os.Symlink(disk, c.path("state")), nil)
	c.fillBufferDisk()
	c.checkTasksAfterFullDisk(c.startControlled())
}

func TestGoTasksSurviveFullDiskThatCopiesOnWrite(t *testing.T) {
	long.Costly(t)
	c := newLoneCell(t)
	c.equal("link", os.Symlink(harness.MountBtrfs(t), c.path("state")), nil)
	worker := c.startControlled()
	c.fillBufferDisk()
	c.checkTasksAfterFullDisk(worker)
}

func (c *cell) fillBufferDisk() {
	c.shell(`for size in 1M 4k 4k; do
		dd if=/dev/zero of=state/filler bs=$size oflag=append conv=notrunc; sync -f state/
	done`)
}

// checkTasksAfterFullDisk expects a worker to go on without room, and its task to be named once there is room again.
func (c *cell) checkTasksAfterFullDisk(worker *controlledProcess) {
	worker.do("task 18")
	worker.do("rows 1 10")
	c.wantRows(10)
	c.shell("rm state/filler; sync -f state/")
	harness.Until(c.T, "the buffer and the task to be on disk", func() bool {
		files, _ := filepath.Glob(c.path("state/*.tasks"))
		markers, _ := filepath.Glob(c.path("state/*-memory.ring"))
		if len(files) != 1 || len(markers) > 0 {
			return false
		}
		return strings.Contains(c.read("state/"+filepath.Base(files[0])), `{"task":17}`)
	})
	worker.Signal(syscall.SIGKILL)
	worker.Wait()
	c.drainBuffers()
	c.equal("tasks", c.namedGoTasks(), "17 died")
	c.wantComplete()
}
