//go:build integration

package programs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// This table is the contract of the default buffer: no entry point needs a setting to keep its records through an outage.

var bufferPromises = []promise{
	{"kill", (*cell).killInOutage},
	{"exit", (*cell).exitInOutage},
	{"long", (*cell).longOutage},
	{"tight-disk", (*cell).outageOnTightDisk},
}

var bufferEntries = []entry{
	{launcher: "publisher.Main", location: remoteLog},
	{launcher: "publisher.FromEnv", location: remoteLog},
	{launcher: "publisher.New", location: remoteLog},
	{launcher: "main", location: ownLog}, // a master's worker
	{launcher: "main", location: remoteLog},
	{launcher: "run", location: remoteLog},
	{launcher: "exec", location: remoteLog},
	{launcher: "python", location: remoteLog},
}

// bufferTiers has the cells of the first two tiers, which cover each promise and each entry point. The others need long.Full.
var bufferTiers = map[string]func(testing.TB){
	"publisher.FromEnv-elsewhere/kill": func(testing.TB) {},
	"publisher.New-elsewhere/exit":     func(testing.TB) {},
	"exec-elsewhere/long":              func(testing.TB) {},
	"run-elsewhere/tight-disk":         func(testing.TB) {},
	"publisher.Main-elsewhere/long":    long.Costly,
	"main-own/kill":                    long.Costly,
	"main-elsewhere/exit":              long.Costly,
	"python-elsewhere/kill":            long.Costly,
}

func TestDefaultBufferKeepsRecordsAtEveryEntryPoint(t *testing.T) {
	t.Parallel()
	sampled := 0
	for _, e := range bufferEntries {
		for _, p := range bufferPromises {
			name := e.name() + "/" + p.name
			tier, ok := bufferTiers[name]
			if ok {
				sampled++
			} else {
				tier = long.Full
			}
			t.Run(name, func(t *testing.T) {
				tier(t)
				p.check(newCell(t, e))
			})
		}
	}
	if sampled != len(bufferTiers) {
		t.Errorf("only %d of the sample's %d cells exist", sampled, len(bufferTiers))
	}
}

// A buffer maps only the files that it is reading and writing, however far it may grow.
func TestBufferGrowsUnderAddressSpaceLimit(t *testing.T) {
	long.Costly(t)
	if harness.Race {
		t.Skip("the race detector needs more address space")
	}
	c := newCell(t, entry{launcher: "publisher.FromEnv", location: remoteLog})
	c.launchPrefix = []string{"sh", "-c", `ulimit -v 2000000 && exec "$0"`}
	c.longOutage()
}

// The process that has the buffer is killed. The next start delivers its records.
func (c *cell) killInOutage() {
	c.prepare()
	s, buffer := c.logInOutage(1000)
	c.equal("kill the buffer's owner", syscall.Kill(buffer.Info.PID, syscall.SIGKILL), nil)
	s.Kill()
	s.end()
	c.wantRowsFromNextStart(1000)
}

// The program exits before the outage is over. The next start delivers its records.
func (c *cell) exitInOutage() {
	c.prepare()
	patient := c.env
	c.env = append(slices.Clip(c.env), "LOGBRAID_CLOSE_TIMEOUT=100ms")
	s, _ := c.logInOutage(1000)
	c.env = patient
	if c.location == ownLog {
		s.Kill() // the paused master; its worker runs on
	}
	s.end()
	c.wantRowsFromNextStart(1000)
}

// The records of the outage take more than the 16 MiB of one buffer file.
func (c *cell) longOutage() {
	const rows = 20_000
	c.prepare()
	s, buffer := c.logInOutage(rows)
	c.equal("a spilled buffer", buffer.Stats.Spilled, false)
	c.wantRowsAfterOutage(s, rows)
}

// The records of the outage would fill the disk. The program can still write a file there, and loses no record.
func (c *cell) outageOnTightDisk() {
	const rows = 10_000
	disk := c.mountDisk(8 << 20)
	c.prepare()
	s, _ := c.logInOutage(rows)
	c.equal("write a result", os.WriteFile(filepath.Join(disk.Dir, "result"), make([]byte, 3<<20), 0o600), nil)
	disk.Resize(96 << 20) // for the log
	c.wantRowsAfterOutage(s, rows)
}

// logInOutage starts a program, stops its collector after ten rows, and returns once its buffer has taken the others.
func (c *cell) logInOutage(rows int) (s *controlledProcess, buffer ring.FileStatus) {
	s = c.startControlled()
	s.do("rows 1 10")
	c.wantRows(10)
	if c.location == ownLog {
		s.Pause()
	} else {
		c.dirOwner.Signal(syscall.SIGTERM)
		c.dirOwner.Wait()
	}
	s.do(fmt.Sprint("rows 11 ", rows))
	harness.Until(c.T, "the rows to reach a buffer file", func() bool {
		files := c.bufferFiles()
		i := slices.IndexFunc(files, func(f ring.FileStatus) bool { return f.Stats.LastSeq >= uint64(rows) })
		if i >= 0 {
			buffer = files[i]
		}
		return i >= 0
	})
	c.equal("dropped", buffer.Stats.TotalDropped(), uint64(0))
	return s, buffer
}

func (c *cell) wantRowsAfterOutage(s *controlledProcess, rows int) {
	if c.location == ownLog {
		s.Continue()
	} else {
		c.dirOwner = c.startCollector()
	}
	code := s.end()
	c.equal("exit code; "+s.Stderr(), code, 0)
	c.wantRows(rows)
	c.wantComplete()
}

func (c *cell) wantRowsFromNextStart(rows int) {
	harness.Until(c.T, "the program's buffer to be free", func() bool { return !c.hasOwnedBuffer() })
	if c.location == remoteLog {
		c.dirOwner = c.startCollector()
	}
	next := c.startControlled()
	c.wantRows(rows)
	next.end()
	c.wantRows(rows)
}
