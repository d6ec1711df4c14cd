//go:build integration

package programs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// mountDisk puts the log and the buffers on a disk of their own.
func (c *cell) mountDisk(size int) *harness.Tmpfs {
	if err := harness.CanMount(); err != nil {
		c.Skip(err)
	}
	disk := harness.MountTmpfs(c.T, size)
	for _, name := range []string{"logs", "state"} {
		c.equal("mkdir", os.Mkdir(filepath.Join(disk.Dir, name), 0o700), nil)
		c.equal("link", os.Symlink(filepath.Join(disk.Dir, name), c.path(name)), nil)
	}
	return disk
}

// fillDisk starts a controlled process, and fills the disk of the log and the buffers after the first ten rows.
func (c *cell) fillDisk() (s *controlledProcess, filler string) {
	disk := c.mountDisk(96 << 20)
	c.env = append(c.env, "LOGBRAID_BLOCK_TIMEOUT=1ms") // a full buffer drops at once
	c.prepare()
	s = c.startControlled()
	s.do("rows 1 10")
	c.wantRows(10)

	filler = filepath.Join(disk.Dir, "filler")
	c.equal("the disk is full", os.WriteFile(filler, make([]byte, 96<<20), 0o600) != nil, true)
	return s, filler
}

// The disk is full for a while. Nothing is dropped that 16 MiB would hold.
func (c *cell) fullDisk() {
	s, filler := c.fillDisk()
	const rows = 12_000 // about 13 MiB
	s.do(fmt.Sprint("rows 11 ", rows))
	c.equal("the log has gone on", len(c.log()) > 100, false)
	c.equal("remove the filler", os.Remove(filler), nil)
	c.equal("exit code; "+s.Stderr(), s.end(), 0)
	c.wantRows(rows)
	c.wantComplete()
}

// The job ends while the disk is full. What is in no file is on the console, and is not promised to the next start.
func (c *cell) endOnFullDisk() {
	c.env = append(c.env, "LOGBRAID_CLOSE_TIMEOUT=100ms")
	s, _ := c.fillDisk()
	s.do("rows 11 3000")
	s.end()
	said := s.Stdout() + s.Stderr()
	// A script waits only briefly for its relay to see it leave. On a busy machine it may get this warning instead.
	leftEarly := strings.Contains(said, "only in memory are lost if the job ends now")
	c.equal("the last row on the console", leftEarly || strings.Contains(said, "row 3000 "), true)
	said = regexp.MustCompile(`.*row \d+ 0.*\n`).ReplaceAllString(said, "")
	lost := regexp.MustCompile(`2,?\d{3} records .*(is|are) in no buffer file.* only on the console`)
	if c.launcher == "worker" || c.launcher == loneWorker {
		lost = regexp.MustCompile(`2\d{3} not acknowledged, 0 rejected by the collector:`) // and not "kept in"
	}
	promised := regexp.MustCompile(`\d,?\d{3} records[^;\n]{0,40}(stay|not delivered|next start|left in)`)
	c.equal("the loss is reported: "+said, leftEarly || lost.MatchString(said), true)
	c.equal(said, promised.FindString(said), "")
}

// The process that has the log directory is killed. The next start delivers the rest, once.
func (c *cell) killedMaster() {
	c.prepare()
	patient := c.env
	c.env = append(slices.Clip(c.env), "LOGBRAID_CLOSE_TIMEOUT=100ms")
	s := c.startControlled()
	s.do("rows 1 100")
	c.wantRows(100)
	c.killDirOwner(s)
	s.do("rows 101 1000")
	s.orders.Close()
	if c.location == sharedLog {
		c.dirOwner.CloseInput()
	}
	s.end()
	_, limited := c.limits["kill"]
	harness.Until(c.T, "the program's buffer to be free", func() bool { return !c.hasOwnedBuffer() })

	c.env, c.dirOwner = patient, nil
	if c.location == remoteLog {
		c.dirOwner = c.startCollector()
	}
	next := c.startControlled()
	if limited {
		c.await(1, "output may be missing")
		next.end()
		c.wantRows(100)
		c.equal("the last row on stderr", strings.Contains(s.Stderr(), "row 1000 "), true)
		complete, report := c.isComplete()
		c.equal(report, complete, false)
		return
	}
	c.wantRows(1000)
	c.equal("exit code of the next start; "+next.Stderr(), next.end(), 0)
	c.wantRows(1000)
	c.wantComplete()
}

// Retention deletes the start of the job, and then the job dies. It keeps its ID and command, and errors gives no all-clear.
// A program that sends elsewhere belongs to the collector's job.
func (c *cell) retention() {
	c.env = append(c.env, "LOGBRAID_HANDLERS=json://"+c.path("logs/app.jsonl?rotate=50KiB&keep=2"))
	c.expectOrphan()
	c.prepare()
	s := c.startControlled()
	s.do("rows 1 1")
	c.wantRows(1)
	var began listedJob
	harness.Until(c.T, "the job's start", func() bool {
		jobs := c.jobs()
		began = jobs[len(jobs)-1]
		return began.Command != "" && began.Status == "running"
	})
	s.do("rows 2 400")
	harness.Until(c.T, "retention", func() bool {
		text, _ := c.shell("cat logs/app.jsonl* 2>/dev/null || true")
		files, _ := filepath.Glob(c.path("logs/app.jsonl.*"))
		return len(files) == 2 && strings.Contains(text, "row 400 ") && !strings.Contains(text, ` started"`)
	})
	status := func() string {
		jobs := c.jobs()
		i := slices.IndexFunc(jobs, func(j listedJob) bool { return j.ID == began.ID && j.Command == began.Command })
		c.equal(fmt.Sprint(began, " in ", jobs), i >= 0, true)
		return jobs[i].Status
	}
	c.equal("status", status(), "running")
	last, _ := c.shell("logbraid logs --app etl --tail 1 --job " + began.ID)
	c.equal("the job's last record", strings.Contains(last, "row 400 "), true)

	if c.location == remoteLog {
		c.dirOwner.Kill()
	} else {
		s.Signal(syscall.SIGKILL)
	}
	died := func() bool {
		said, _ := c.shell("logbraid errors 2>&1 || [ $? = 3 ]") // the dead job has open runs
		return status() == "died" && strings.Contains(said, "job "+began.ID) && !strings.Contains(said, "nothing went wrong")
	}
	harness.Until(c.T, "the job's death", died)
	if c.location == remoteLog {
		c.startCollector()
	} else {
		s.end()
		s = c.startControlled()
	}
	if c.location == sharedLog {
		// The leader removes the job's buffer file before it logs the death. In between, a job without a start is "unknown".
		harness.Until(c.T, "the record of the death", func() bool {
			text, _ := c.shell("cat logs/app.jsonl* 2>/dev/null || true")
			return strings.Contains(text, `"msg":"logbraid job died"`)
		})
	}
	c.equal("the job's death after the next start", died(), true)
	s.end()
}

// A relative path in a setting means the directory in which the user started the program, wherever that moves to.
func (c *cell) relativePaths() {
	c.equal("mkdir", os.MkdirAll(c.path("moved/moved"), 0o700), nil)
	c.env = append(c.env, "LOGBRAID_HANDLERS=json://logs/app.jsonl?rotate=100MiB file://logs/{app}.log", "LOGBRAID_BUFFER_DIR=buffers",
		`LOGBRAID_ALERT=cat >>alerts.txt`, "LOGBRAID_ALERT_LEVEL=error", "MOVE_TO=moved")
	c.prepare()
	if c.location == remoteLog {
		c.write("url", strings.TrimPrefix(c.env[len(c.env)-1], "LOGBRAID_NATS_URL="))
		c.env[len(c.env)-1] = "LOGBRAID_NATS_URL_FILE=url"
	}
	s := c.startControlled()
	s.do("move")
	s.do("rows 1 10")
	s.do("fail")
	c.await(1, "table is missing")
	buffers, _ := c.shell("find buffers -name '*.ring'")
	c.equal("a buffer file in buffers", buffers != "", true)
	c.equal("exit code; "+s.Stderr(), s.end(), 0)
	c.wantRows(10)
	c.wantComplete()
	c.equal("the app's file", strings.Count(c.read("logs/etl.log"), " row "), 10)
	c.equal("the alert", strings.Contains(c.read("alerts.txt"), "table is missing"), true)
	strays, _ := c.shell("find moved")
	c.equal("files where the program has moved to", strays, "moved\nmoved/moved")
}
