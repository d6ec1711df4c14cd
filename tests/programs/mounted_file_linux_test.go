//go:build integration

package programs

import (
	"slices"
	"strings"
	"testing"
)

// A container's volume of one file is a mount point, which cannot be renamed. A volume of the directory does no harm.
func TestMountedFilePostponesOnlyItsOwnRotation(t *testing.T) {
	c := newNodeCell(t)
	c.env = append(c.env, "LOGBRAID_HANDLERS=default://?rotate=64KiB")
	const mount = `mkdir logs; touch host.log logs/app.log; mount --bind logs logs; mount --bind host.log logs/app.log; exec "$@"`
	job := c.underRun("sh", "-c", "yes loaded | head -n 2000")
	c.program(slices.Concat([]string{"unshare", "-rm", "sh", "-ec", mount, "sh"}, job)...).WaitOK()

	log := c.outputOf("logs", "--json")
	c.equal("JSON records", strings.Count(log, `"msg":"loaded"`), 2000)
	c.equal("lines in the mounted file", strings.Count(c.read("host.log"), " loaded\n"), 2000)
	c.equal("warnings", strings.Count(log, `"msg":"rotation postponed`), 1)
	c.equal("the JSON file was rotated", c.exists("logs/app.jsonl.000001"), true)
}
