//go:build integration

package programs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A tables is a directory for the master of docs/examples/tables. The master runs in app/, so ./logs is another's log.
type tables struct {
	*cell
	binary string
}

func (x tables) fill() {
	for _, table := range harness.Tables {
		x.write("app/"+table, harness.TableText(table, 0, harness.TableRows))
	}
}

func (x tables) launch(wrapper ...string) *harness.Process {
	args := append(append(wrapper, x.binary), harness.Tables...)
	return harness.Start(x.T, harness.Command{Args: args, Env: x.env, Dir: x.path("app")})
}

// check expects the master to fail, and to leave the same records in ./logs whichever way it ran.
func (x tables) check(master *harness.Process, job string) {
	x.equal("exit code", master.Wait(), 1)
	harness.CheckTables(x.T, func(args ...string) string {
		out, _ := x.shell("logbraid " + strings.Join(args, " ") + " || true")
		return out
	})
	x.equal("the error in "+master.Stderr(), strings.Count(master.Stderr(), "program failed"), 1)
	x.equal("a log of its own", x.exists("app/logs"), false)
	jobs := x.jobs()
	x.equal(fmt.Sprint(jobs), len(jobs), 1)
	x.equal("the job", jobs[0].brief(), job)
	x.wantComplete()
}

func (x tables) external(delivery string) *harness.Server {
	server := harness.StartServer(x.T, harness.ServerSpec{Store: x.TempDir()})
	x.env = append(x.env, "LOGBRAID_NATS_URL="+server.URL, "LOGBRAID_DELIVERY="+delivery)
	x.location, x.dirOwner = remoteLog, x.startCollector()
	return server
}

// One binary, unchanged, with each destination. tests/compose runs it against the Compose file.
func TestMasterWithEachDestination(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "go")
	t.Parallel()
	binary := filepath.Join(t.TempDir(), "tables")
	testutil.Must(t, harness.Build(binary, "../../docs/examples/tables"))
	ways := map[string]func(tables){
		"alone": func(x tables) {
			x.env = append(x.env, "LOGBRAID_DIR="+x.path("logs"))
			x.check(x.launch(), "failed 1")
		},
		"run": func(x tables) {
			x.check(x.launch(x.logbraid("run", "--dir", "../logs", "--")...), "failed 1")
		},
		"embedded": func(x tables) { // whose runs name no job
			x.check(x.launch(harness.Program(x.T, "embedded"), "--dir", "../logs", "--"), "failed 1")
		},
		"joined": func(x tables) {
			x.dirOwner = x.program(x.logbraid("run", "--app", "tables", "--listen", "127.0.0.1:0", "--", "sh", "-c", "echo up >&2; exec cat")...)
			x.await(1, "up")
			token, _ := x.shell("logbraid join-token")
			x.env = append(x.env, "LOGBRAID_JOIN="+token)
			x.check(x.launch(), "running")
		},
	}
	for _, delivery := range []string{"direct", "stream"} {
		ways[delivery+", down throughout"] = func(x tables) { x.downThroughout(x.external(delivery)) }
		ways[delivery+", down at the start"] = func(x tables) { x.downAtStart(x.external(delivery)) }
		ways[delivery+", killed halfway"] = func(x tables) { x.killedHalfway(x.external(delivery)) }
	}
	for name, way := range ways {
		t.Run(name, func(t *testing.T) {
			x := tables{newCell(t, entry{}), binary}
			x.fill()
			way(x)
		})
	}
}

// All that the master could not send is in buffer files, also how its worker ended.
func (x tables) downThroughout(server *harness.Server) {
	server.Kill()
	x.env = append(x.env, "LOGBRAID_CLOSE_TIMEOUT=100ms", "LOGBRAID_BUFFER_DIR=../buffers")
	master := x.launch()
	master.Wait()
	x.equal(master.Stderr(), strings.Contains(master.Stderr(), " not delivered and stay"), true)
	server.Restart()
	x.shell("logbraid drain buffers")
	x.check(master, "running")
}

func (x tables) downAtStart(server *harness.Server) {
	server.Kill()
	master := x.launch()
	x.awaitBuffered("199")
	server.Restart()
	x.check(master, "running")
}

func (x tables) killedHalfway(server *harness.Server) {
	const half = harness.TableRows / 2
	pipes := map[string]*os.File{}
	for _, table := range harness.Tables {
		path := x.path("app/" + table)
		x.equal("remove", os.Remove(path), nil)
		x.equal("mkfifo", syscall.Mkfifo(path, 0o600), nil)
		pipe, err := os.OpenFile(path, os.O_RDWR, 0)
		x.equal("open", err, nil)
		pipes[table] = pipe
		pipe.WriteString(harness.TableText(table, 0, half))
	}
	master := x.launch()
	x.await(half*len(pipes), "row loaded")
	server.Kill()
	for table, pipe := range pipes {
		pipe.WriteString(harness.TableText(table, half, harness.TableRows))
		pipe.Close()
	}
	x.awaitBuffered("199")
	server.Restart()
	x.check(master, "running")
}

func (x tables) awaitBuffered(row string) {
	harness.Until(x.T, "row "+row+" in each buffer", func() bool {
		files, _ := x.shell(`grep -rl '"row":"` + row + `"' state || true`)
		return len(strings.Fields(files)) == len(harness.Tables)
	})
}
