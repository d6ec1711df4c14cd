//go:build integration

package programs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() { roles["go last words"] = goLastWordsRole }

// goLastWordsRole prints a line, logs a record without waiting for its delivery, and ends as its spec says.
func goLastWordsRole(r *harness.Role) error {
	var ending string
	if err := r.Spec(&ending); err != nil {
		return err
	}
	publisher.Main(func(_ context.Context, pub *publisher.Publisher) error {
		fmt.Println("printed words")
		pub.Logger("").Info("last words")
		switch ending {
		case "KILL":
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			sleepForever()
		case "panic":
			panic("bad row")
		}
		return errors.New("bad row")
	})
	return nil
}

func TestDeathOfWrappedGoWorkerIsTiedToItsRun(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, name := range []string{"exec/KILL", "exec/panic", "exec/error", "run/KILL"} {
		t.Run(name, func(t *testing.T) {
			wrapper, ending, _ := strings.Cut(name, "/")
			c := newCell(t, entry{launcher: wrapper, location: remoteLog})
			c.prepare()
			c.runToEnd(ending, harness.Command{Role: "go last words", Spec: ending, Args: c.logbraid(wrapper, "--")})
			c.equal("last records delivered by the wrapper's exit", len(c.log().with("last words")), 1)

			var last struct{ Run string }
			testutil.Must(t, json.Unmarshal(c.log().with("last words")[0].line, &last))
			var timeline overview.Timeline
			for _, r := range c.log() {
				timeline.Add(r.line[:len(r.line)-1])
			}
			lanes, _ := timeline.Lanes()
			marked := false
			for _, lane := range lanes {
				for _, run := range lane.Runs {
					marked = marked || run.ID == last.Run && run.Failure != ""
				}
			}
			c.equal("the worker's run is marked", marked, true)

			var stats struct{ Deaths map[string]int }
			testutil.Must(t, json.Unmarshal([]byte(c.outputOf("stats", "--json")), &stats))
			deaths := 0
			for _, n := range stats.Deaths {
				deaths += n
			}
			c.equal(fmt.Sprint("deaths in ", stats.Deaths), deaths, 1)

			groups := c.outputOf("errors")
			id := regexp.MustCompile(`([0-9a-f]{6}) +\w+ exec`).FindStringSubmatch(groups)
			if id == nil {
				t.Fatalf("got no group for the death, want one:\n%s", groups)
			}
			shown := c.outputOf("errors", id[1])
			c.equal("last records in "+shown, strings.Count(shown, "last words"), 1)
			if ending == "panic" {
				id = regexp.MustCompile(`([0-9a-f]{6}) +FATAL stderr`).FindStringSubmatch(groups)
				c.equal("a group for the panic in "+groups, id != nil, true)
				ofPanic := c.outputOf("errors", id[1])
				c.equal("last records in "+ofPanic, strings.Count(ofPanic, "last words"), 1)
				c.equal("endings in "+ofPanic, strings.Count(ofPanic, "command failed"), 1)
			}
			if wrapper == "exec" {
				c.equal("printed lines in "+shown, strings.Count(shown, "printed words"), 1)
				c.equal("lanes", len(lanes), 1)
			}
		})
	}
}

// outputOf runs a command of logbraid, and returns its standard output.
func (c *cell) outputOf(args ...string) string {
	p := c.program(c.logbraid(args...)...)
	p.Wait()
	return p.Stdout()
}
