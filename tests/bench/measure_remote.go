package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/tests/bench/job"
)

var remoteSize = flag.Int("remote-mb", 500, "size of the log for the measure remote, in MB")

var remoteQuestions = []struct {
	what       string
	args       []string
	maxRatio   float64 // of the wall times
	maxPercent float64 // of the log that is transferred
}{
	{"`errors`", []string{"errors"}, 3, 2},
	{"a rare word", []string{"logs", "--json", "--grep", "refused"}, 3, 2},
	{"an unfiltered group-by", []string{"query", "count", "--by", "market"}, noLimit, noLimit},
}

// flatMemory is by how much memory may grow with ten times the log.
const flatMemory = 1.5

// remoteReading compares questions over the URL of a running master with the same questions over its directory.
// Times are wall times, over loopback.
func remoteReading(ctx context.Context, b *Bench) (results []Result, err error) {
	if *remoteSize < 10 {
		return nil, fmt.Errorf("-remote-mb is %d, want at least 10", *remoteSize)
	}
	tenth, err := askRemotely(ctx, b, *remoteSize/10)
	if err != nil {
		return nil, err
	}
	full, err := askRemotely(ctx, b, *remoteSize)
	if err != nil {
		return nil, err
	}
	for i, q := range remoteQuestions {
		a := full.answers[i]
		results = append(results, compareCosts(q.what+": wall time", a.remote.wallPair("the directory", &a.local), q.maxRatio), Result{
			What:   q.what + ": percent of the log transferred",
			Got:    100 * a.transferred / full.size,
			Limit:  q.maxPercent,
			AtMost: true,
			Detail: fmt.Sprintf("%s of %.0f MB", formatNumber(a.transferred), full.size),
		})
	}
	const peer = "a tenth of the log"
	results = append(results,
		compareCosts("memory of the reader", Pair{peer, full.readerMemory, tenth.readerMemory, "MB"}, flatMemory),
		compareCosts("memory of the master", Pair{peer, full.masterMemory, tenth.masterMemory, "MB"}, flatMemory))
	writer, err := remoteCostToWriter(ctx, b)
	return append(results, writer...), err
}

// remoteFigures are what all questions about one log took. Sizes are in MB.
type remoteFigures struct {
	size                       float64
	readerMemory, masterMemory float64
	answers                    []remoteAnswer // in the order of remoteQuestions
}

type remoteAnswer struct {
	local, remote cost
	transferred   float64 // in both directions, with HTTP's headers
}

// askRemotely writes a log, and asks each question in both ways. The answers must be equal.
func askRemotely(ctx context.Context, b *Bench, megabytes int) (f remoteFigures, err error) {
	dir := filepath.Join(b.Dir, "remote")
	defer os.RemoveAll(dir)
	logbraid, err := b.command(ctx, "logbraid")
	if err != nil {
		return f, err
	}
	if err := demoLog(ctx, dir, megabytes); err != nil {
		return f, err
	}
	log, err := os.Stat(filepath.Join(dir, "app.jsonl"))
	if err != nil {
		return f, err
	}
	f.size = float64(log.Size()) / 1e6
	master, err := startIdleMaster(ctx, dir)
	if err != nil {
		return f, err
	}
	defer master.kill()
	meter, err := startMeter(master.page)
	if err != nil {
		return f, err
	}
	defer meter.Close()
	if err := new(cost).run(ctx, "", []string{logbraid, "jobs", "--dir", dir}); err != nil { // fills the index and the page cache
		return f, err
	}
	for _, q := range remoteQuestions {
		ask := func(source string) []string {
			return slices.Concat([]string{logbraid}, q.args, []string{"--dir", source})
		}
		costs, err := b.runInterleaved(ctx, "", ask(dir), ask(meter.url))
		if err != nil {
			return f, err
		}
		a := remoteAnswer{local: costs[0], remote: costs[1], transferred: float64(meter.bytes.Swap(0)) / 1e6 / float64(b.Rounds)}
		if len(a.local.output) == 0 || !bytes.Equal(a.local.output, a.remote.output) {
			return f, fmt.Errorf("%s: the directory gives\n%.500s\nand the URL\n%.500s", q.what, a.local.output, a.remote.output)
		}
		f.answers = append(f.answers, a)
		f.readerMemory = max(f.readerMemory, a.remote.memory)
	}
	f.masterMemory = float64(peakSoFar(master.cmd.Process.Pid)) / 1e6
	return f, nil
}

// An idleMaster serves the page of a log. Unlike "logbraid serve", it throttles searches for the writer's sake.
type idleMaster struct {
	cmd  *exec.Cmd
	page string
}

func startIdleMaster(ctx context.Context, dir string) (*idleMaster, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	setting, err := json.Marshal(setup{Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}, HTTP: "127.0.0.1:0"})
	if err != nil {
		return nil, err
	}
	m := &idleMaster{cmd: exec.CommandContext(ctx, self)}
	m.cmd.Env = append(os.Environ(), job.RoleVariable+"=logbraid-master", "BENCH_SETTING="+string(setting))
	var stderr bytes.Buffer
	m.cmd.Stderr = &stderr
	out, err := m.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := m.cmd.Start(); err != nil {
		return nil, err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		m.kill()
		return nil, fmt.Errorf("start the master: %w: %s", err, &stderr)
	}
	m.page = strings.TrimSpace(line)
	return m, nil
}

func (m *idleMaster) kill() {
	_ = m.cmd.Process.Kill()
	_ = m.cmd.Wait() // was killed
}
