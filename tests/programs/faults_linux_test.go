//go:build integration

package programs

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// counter is a command that prints the numbers it is asked for, and records how far it has come.
var counter = []string{"--", "sh", "-c", `while read from to level; do seq -f "$level row %.0f" $from $to; echo $to >printed; done`}

func (j *job) count(p *harness.Process, from, to int, level string) {
	p.Send(fmt.Sprint(from, to, " ", level))
	harness.Until(j.T, "the command to print", func() bool { return j.read("printed") == fmt.Sprintln(to) })
}

// checkRows wants the numbers up to n, each once and in order.
func (j *job) checkRows(n int) {
	j.Helper()
	rows := j.await(n, "INFO row ")
	j.equal("rows", len(rows), n)
	for i, r := range rows {
		j.equal("row", r.Msg, "INFO row "+strconv.Itoa(i+1))
	}
}

// remote starts a collector, and the counter under exec behind a proxy.
func (j *job) remote(flags ...string) (collector, worker *harness.Process, network *harness.Proxy) {
	program, server := harness.Program(j.T, "collector"), harness.StartServer(j.T, harness.ServerSpec{})
	network = harness.StartProxy(j.T, strings.TrimPrefix(server.URL, "nats://"))
	collector = j.program(program, "run", "--nats-url", server.URL, "--fsync", "always")
	worker = j.program(slices.Concat([]string{program, "exec", "--nats-url", network.URL(), "--buffer-dir", j.path("buffer")}, flags, counter)...)
	j.count(worker, 1, 100, "INFO")
	j.checkRows(100)
	return collector, worker, network
}

func TestWrappedNetworkDown(t *testing.T) {
	long.Costly(t)
	j := newJob(t)
	_, p, network := j.remote()
	network.Set(harness.Drop, harness.Drop)
	j.count(p, 101, 20_000, "INFO")
	network.Cut()
	network.Set(harness.Pass, harness.Pass)
	p.CloseInput()
	p.WaitOK()
	j.checkRows(20_000)
}

func TestWrappedBufferFull(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, overflow := range []string{"block", "shed"} {
		t.Run(overflow, func(t *testing.T) { bufferFull(newJob(t), overflow) })
	}
}

func bufferFull(j *job, overflow string) {
	collector, p, _ := j.remote("--buffer", "256KiB", "--overflow", overflow, "--block-timeout", "10ms")
	collector.Pause()
	j.count(p, 101, 20_000, "INFO")
	j.count(p, 1, 10, "ERROR")
	j.count(p, 20_001, 40_000, "INFO") // more than a pipe holds, so the errors have been read
	collector.Continue()
	p.CloseInput()
	p.WaitOK()
	log, dropped := j.log(), 0
	for _, r := range log.with("records dropped") {
		dropped += r.Count
	}
	j.equal("errors", len(log.with("ERROR row")), 10)
	j.equal("some dropped", dropped > 0, true)
	j.equal("written + dropped", len(log.with("INFO row"))+dropped, 40_000)
}

// The relay forgets what is acknowledged, so nothing is missing only if all of that was on the disk.
func TestWrappedPowerCut(t *testing.T) {
	long.Costly(t)
	if err := harness.CanCutPower(); err != nil {
		t.Skip(err)
	}
	j := newJob(t)
	disk := harness.NewPowerDisk(t, 96<<20)
	j.env = append(j.env, "LOGBRAID_DIR="+disk.Dir+"/logs")
	j.equal("link", os.Symlink(disk.Dir+"/logs", j.path("logs")), nil)
	collector, p, _ := j.remote()
	j.count(p, 101, 10_000, "INFO")
	j.checkRows(10_000)
	disk.CutWhilePaused(collector)
	j.count(p, 10_001, 20_000, "INFO")
	collector.Kill()
	disk.Restore()
	collector.Relaunch()
	p.CloseInput()
	p.WaitOK()
	j.checkRows(20_000)
}

// On btrfs, a store to a mapped page needs new space. The program must go on, and its tasks must still be named.
func TestPythonTaskTrackingSurvivesFullDiskThatCopiesOnWrite(t *testing.T) {
	j := newScript(t)
	disk := harness.MountBtrfs(t)
	j.env = append(j.env, "TMPDIR="+disk)
	j.write("main.py", `import logbraid, os, subprocess, sys
logbraid.setup_logging(dir="logs")
with logbraid.context(step=1):
    pass
for size in "1M", "4k", "4k":
    subprocess.run(["dd", "if=/dev/zero", f"of={sys.argv[1]}/filler", f"bs={size}", "oflag=append", "conv=notrunc"])
    subprocess.run(["sync", "-f", sys.argv[1]])
with logbraid.context(step=2):
    print("survived", flush=True)
    os.kill(os.getpid(), 9)`)
	for i, wrapper := range [][]string{nil, j.logbraid("run", "--")} {
		p := j.program(append(wrapper, j.python("sys"), "main.py", disk)...)
		p.Wait()
		j.equal("output; "+p.Stderr(), p.Stdout(), "survived")
		harness.Until(t, "the task in the ending", func() bool { return strings.Count(j.read("logs/app.jsonl"), `"contexts":[{"step":2}]`) > i })
		harness.Until(t, "the script's master to end", func() bool { return len(j.masters()) == 0 })
		j.equal("remove the filler", os.Remove(disk+"/filler"), nil)
		j.program("sync", "-f", disk).WaitOK()
	}
}

// Without a loopback interface the relay cannot reach its master, which delivers the buffer when it closes.
func TestScriptWithoutLoopback(t *testing.T) {
	unshare := []string{"unshare", "--map-root-user", "--net"}
	j := newScript(t).withEnv("LOGBRAID_CLOSE_TIMEOUT=1s")
	if j.program(append(unshare, "true")...).Wait() != 0 {
		t.Skip("needs a network namespace")
	}
	p := j.program(append(unshare, j.python("sys"), "-c", `import logbraid; logbraid.setup_logging(dir="logs"); logbraid.info("backup done")`)...)
	p.WaitOK()
	logged := len(j.log().with("backup done")) == 1
	j.equal("told of a buffered record: "+p.Stderr(), strings.Contains(p.Stderr(), " record is not ") || strings.Contains(p.Stderr(), " records are not "), !logged)
}
