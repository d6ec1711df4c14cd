//go:build integration

package programs

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// A debugger or a hot reloader kills a job.
func TestCleanJobIsNotChargedWithEarlierDeaths(t *testing.T) {
	t.Parallel()
	for _, launcher := range []string{"main", "go", "run", "python"} {
		t.Run(launcher, func(t *testing.T) {
			if launcher != "main" {
				long.Costly(t)
			}
			c := newCell(t, entry{launcher: launcher, location: ownLog})
			killed := c.startControlled()
			killed.do("rows 1 1")
			c.wantRows(1)
			c.killDirOwner(killed)
			if launcher == "run" { // a killed wrapper leaves no death by itself, since its relay goes on
				c.killBufferOwners()
			}
			killed.end()
			harness.Until(t, "the killed job's buffers to be free", func() bool { return !c.hasOwnedBuffer() })

			clean := c.startControlled()
			c.equal("exit code; "+clean.Stderr(), clean.end(), 0)
			var jobs []struct {
				ID     string
				Errors int
			}
			const orPartial = " || test $? = 3" // a killed relay may have lost output of the first job
			listed, _ := c.shell("logbraid jobs --json" + orPartial)
			c.equal("jobs", json.Unmarshal([]byte(listed), &jobs), nil)
			c.equal(listed, len(jobs), 2)
			c.equal("the killed job has errors: "+listed, jobs[0].Errors > 0, true)
			c.equal("errors of the clean job: "+listed, jobs[1].Errors, 0)

			lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(clean.Stderr()), "\n"), func(line string) bool {
				return strings.Contains(line, " in logs") // the summary of logbraid run
			})
			c.equal("lines on stderr: "+clean.Stderr(), len(lines), 1)
			c.equal("the line names the killed job: "+lines[0], strings.Contains(lines[0], "--job "+jobs[0].ID), true)
			for i, id := range []string{jobs[0].ID + orPartial, "last"} {
				found, _ := c.shell("logbraid logs --level error --grep died --job " + id)
				c.equal("deaths in job "+strconv.Itoa(i+1)+": "+found, found != "", i == 0)
			}
		})
	}
}

func (c *cell) killBufferOwners() {
	for _, b := range ring.ListReadable([]string{c.path("logs/.logbraid/buffer")}, "") {
		if b.InUse() {
			c.equal("kill the owner of "+b.Path, syscall.Kill(b.Info.PID, syscall.SIGKILL), nil)
		}
	}
}
