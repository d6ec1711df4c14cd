//go:build integration

package programs

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLogrusExampleStoresEachRecordOnce(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "go")
	t.Parallel()
	binary := filepath.Join(t.TempDir(), "orders")
	testutil.Must(t, harness.Build(binary, "../../docs/examples/logrus"))
	const orders = 1000
	workers := []string{"north", "south", "west"}
	run := func(c *cell) (stderr string) {
		master := c.program(binary)
		master.WaitOK()
		log := c.log()
		c.equal("records of the master", len(log.with("starting")), 1)
		c.equal("orders", len(log.with(" paid")), orders*len(workers))
		for _, worker := range workers {
			stored := slices.DeleteFunc(slices.Clone(log), func(r record) bool { return r.Worker != worker })
			c.equal("records of "+worker, len(stored), orders)
			for i, r := range stored {
				want := fmt.Sprintf(`"order %d paid","card":"***","release":"1.4.2","caller":"logrus/main.go:`, i)
				if !r.has(want) {
					c.Fatalf("got %s, want %s in it", r, want)
				}
			}
		}
		c.wantComplete()
		return master.Stderr()
	}
	t.Run("embedded", func(t *testing.T) {
		c := newCell(t, entry{})
		c.equal("standard error", run(c), "")
		c.equal("a rotated file", c.exists("logs/orders.log.000001"), true)
		text, _ := c.shell("cat logs/orders.log*")
		c.equal("formatted orders", strings.Count(text, " paid (logrus/main.go:"), orders*len(workers))
	})
	t.Run("another directory", func(t *testing.T) {
		c := newCell(t, entry{})
		c.withEnv("LOGBRAID_DIR=other logs").program(binary).WaitOK()
		c.equal("the file", c.exists("other logs/orders.log"), true)
	})
	t.Run("external", func(t *testing.T) {
		c := newCell(t, entry{})
		tables{cell: c}.external("direct")
		stderr := run(c)
		c.equal("notices in "+stderr, strings.Count(stderr, "fields=Handlers,Formats"), 1)
	})
}
