//go:build integration

package programs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/worker/placement"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() { roles["invoices"] = logInvoices }

func logInvoices(*harness.Role) error {
	publisher.Main(func(_ context.Context, pub *publisher.Publisher) error {
		for i := range 3 {
			pub.Logger("").Info(fmt.Sprint("invoice ", i+1))
		}
		return nil
	})
	return nil
}

var invoice = regexp.MustCompile(`invoice (\d)`)

// invoiceWriters returns the ways to log three invoices to the job's log.
func (j *job) invoiceWriters() map[string]harness.Command {
	shell := []string{"seq", "-f", "invoice %g", "3"}
	j.write("main.py", `
import logging, logbraid
logbraid.setup_logging()
logbraid.Handler.format = lambda self, record: "not on the console"
for i in 1, 2, 3: logging.info("invoice %d", i)`)
	return map[string]harness.Command{
		"Go":               {Role: "invoices"},
		"exec":             {Args: j.logbraid(append([]string{"exec", "--"}, shell...)...)},
		"exec with tee":    {Args: j.logbraid(append([]string{"exec", "--tee", "--"}, shell...)...)},
		"Go under exec":    {Role: "invoices", Args: j.logbraid("exec", "--")},
		"run":              {Args: j.logbraid(append([]string{"run", "--"}, shell...)...)},
		"Go under run":     {Role: "invoices", Args: j.logbraid("run", "--")},
		"Go master":        {Role: "go main", Spec: shell},
		"Python":           {Args: []string{j.python("sys"), "main.py"}},
		"Python under run": {Args: j.logbraid("run", "--", j.python("sys"), "main.py")},
	}
}

var invoiceWriterNames = []string{
	"Go", "exec", "exec with tee", "Go under exec", "run", "Go under run", "Go master", "Python", "Python under run",
}

// writeInvoices runs a command, and returns its exit code and the numbers of the invoices that it has printed.
func (j *job) writeInvoices(c harness.Command, env ...string) (code int, printed string) {
	c.Dir, c.Env = j.dir, j.withEnv(env...).env
	p := harness.Start(j.T, c)
	code = p.Wait()
	for _, match := range invoice.FindAllStringSubmatch(p.Stdout()+p.Stderr(), -1) {
		printed += match[1]
	}
	return code, printed
}

// inOutage returns the variables of a job whose server has no collector.
func (j *job) inOutage(bufferDir string) []string {
	return []string{
		"LOGBRAID_NATS_URL=" + harness.StartServer(j.T, harness.ServerSpec{}).URL, "LOGBRAID_CLOSE_TIMEOUT=200ms",
		"LOGBRAID_BUFFER_DIR=" + bufferDir, placement.LastingDisksVariable + "=",
	}
}

func (j *job) tmpfsDir() string {
	dir, err := os.MkdirTemp("/dev/shm", "logbraid-test")
	testutil.Must(j, err)
	j.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func TestLastHolderPrintsEachUndeliveredRecordOnce(t *testing.T) {
	t.Parallel()
	for _, name := range invoiceWriterNames {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			dir := j.tmpfsDir()
			code, printed := j.writeInvoices(j.invoiceWriters()[name], j.inOutage(dir)...)
			j.equal("printed", printed, "123")
			j.equal("exit code is 3: "+strconv.Itoa(code), code == 3, strings.Contains(name, "exec"))
			files, _ := filepath.Glob(dir + "/*.ring")
			j.equal("a buffer file is kept", len(files) > 0, true)
		})
	}
}

func TestLastHolderPrintsNothingThatIsDelivered(t *testing.T) {
	j := newScript(t)
	j.startRemoteMaster()
	env := []string{"LOGBRAID_BUFFER_DIR=" + j.tmpfsDir(), placement.LastingDisksVariable + "="}
	for _, name := range []string{"Go", "exec", "Go under exec"} {
		code, printed := j.writeInvoices(j.invoiceWriters()[name], env...)
		j.equal(name, fmt.Sprint(code, printed), "0")
	}
}

func TestExecPrintsNothingFromALastingDisk(t *testing.T) {
	j := newScript(t)
	env := append(j.inOutage(j.path("buffer")), placement.LastingDisksVariable+"=1")
	code, printed := j.writeInvoices(j.invoiceWriters()["exec"], env...)
	j.equal("exit code and output", fmt.Sprint(code, printed), "0")
}

func TestExecWithoutBufferFileExitsWith3InAnOutage(t *testing.T) {
	j := newScript(t)
	code, printed := j.writeInvoices(j.invoiceWriters()["exec"], j.inOutage("none")...)
	j.equal("printed", printed, "123")
	j.equal("exit code", code, 3)
}

func TestNoBufferDirAtEveryEntryPoint(t *testing.T) {
	t.Parallel()
	for _, name := range invoiceWriterNames {
		for _, log := range []string{"remote", "local"} {
			if log == "local" && (name == "Go" || name == "Python" || strings.Contains(name, "exec")) {
				continue
			}
			t.Run(name+"/"+log, func(t *testing.T) {
				j := newScript(t)
				if log == "remote" {
					j.startRemoteMaster()
				}
				code, _ := j.writeInvoices(j.invoiceWriters()[name], "LOGBRAID_BUFFER_DIR=none", "XDG_STATE_HOME="+j.path("state"))
				j.equal("exit code", code, 0)
				j.equal("records", len(j.await(3, "invoice ")), 3)
				j.equal("a directory was made", j.exists("none") || j.exists("state"), false)
			})
		}
	}
}

func TestMasterGivesItsWorkersNoBufferDir(t *testing.T) {
	j := newJob(t)
	log := j.run("--buffer-dir", "none", "--", "sh", "-c", `echo "dir=$LOGBRAID_BUFFER_DIR"; find . -name 'w1-*.ring'`)
	j.equal("the worker's directory", len(log.with("dir=none")), 1)
	j.equal("buffer files", log.with(".ring").messages(), "")
}
