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

// counter is a command that prints the numbers it is asked for, and notes how far it has come.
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
	disk.CutUnder(collector)
	j.count(p, 10_001, 20_000, "INFO")
	collector.Kill()
	disk.Restore()
	collector.Relaunch()
	p.CloseInput()
	p.WaitOK()
	j.checkRows(20_000)
}
