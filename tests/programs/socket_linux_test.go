//go:build integration

package programs

import (
	"os"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

const controlSocket = "logs/.logbraid/collector.sock"

func (c *cell) hasSocket() bool {
	_, err := os.Lstat(c.path(controlSocket))
	return err == nil
}

// zip and docker build fail on a socket.
func TestFinishedLogHasNoSocket(t *testing.T) {
	for name, e := range map[string]entry{
		"run":       {launcher: "run", location: ownLog},
		"collect":   {launcher: "run", location: remoteLog},
		"Python":    {launcher: "python", location: ownLog},
		"Go master": {launcher: "go", location: ownLog},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCell(t, e)
			c.prepare()
			s := c.startControlled()
			harness.Until(t, "the socket", c.hasSocket)
			c.equal("exit code; "+s.Stderr(), s.end(), 0)
			c.wantComplete()
			sockets, _ := c.shell("find logs -type s")
			c.equal("sockets", sockets, "")
		})
	}
}

func TestSuccessorHasASocketUntilItEnds(t *testing.T) {
	c := newCell(t, entry{launcher: "run", location: sharedLog})
	c.prepare()
	s := c.startControlled()
	c.dirOwner.CloseInput()
	c.dirOwner.Wait()
	s.do("rows 1 1")
	c.wantRows(1)
	harness.Until(t, "the successor's socket", c.hasSocket)
	c.equal("exit code; "+s.Stderr(), s.end(), 0)
	c.equal("a socket is left", c.hasSocket(), false)
}
