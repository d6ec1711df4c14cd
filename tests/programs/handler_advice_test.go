//go:build integration && unix

package programs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestHelpOfHandlerSaysWhereARelativePathStarts(t *testing.T) {
	j := newJob(t)
	files, _ := j.shell("logbraid run -q --dir other --handler file://x.log --handler file://other/y.log -- echo row >/dev/null; ls other")
	j.equal("files", files, "x.log\ny.log")
	help, _ := j.shell(`logbraid run --help | tr -s ' \n' ' '`)
	const want = "A file name alone, such as x.log, is in the log directory; any other relative path starts at the working directory"
	j.equal("the help has the rule", strings.Contains(help, want), true)
}

func TestRecipeForALoggersOwnFileAddsOnlyThatFile(t *testing.T) {
	guide := testutil.ReadFile(t, "../../docs/guides/python.md")
	recipe := regexp.MustCompile("propagate = False.*`(file://.*)`").FindStringSubmatch(guide)
	if recipe == nil {
		t.Fatal("the Python guide has no such recipe")
	}
	j := newJob(t)
	j.write("lines", "INFO:app:started\nINFO:orders:placed\nINFO:orders.eu:shipped\n")
	j.program(j.logbraid("run", "--handler", "default://", "--handler", recipe[1], "--", "cat", "lines")...).WaitOK()
	files, _ := j.shell("ls logs")
	j.equal("files", files, "app.jsonl\napp.log\norders.log")
	j.equal("lines in "+j.read("logs/orders.log"), strings.Count(j.read("logs/orders.log"), "\n"), 2)
}
