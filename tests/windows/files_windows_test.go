package windows

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const rotating = "LOGBRAID_HANDLERS=json://logs/app.jsonl?rotate=64KiB"

func TestDemo(t *testing.T) {
	p := run(t, workDir(t), 0, "demo", "--trials", long.Or("24", "240"))
	warning := regexp.MustCompile(`level=(WARN|ERROR)|logbraid: (warning|error):`)
	if out := p.stdout.String() + p.stderr.String(); !strings.Contains(out, "complete") || warning.MatchString(out) {
		t.Errorf("want a complete log and no warning:\n%s", out)
	}
}

func startWorker(m *master, records int) *process {
	m.t.Helper()
	w := prepare(m.t, m.Dir, "worker", m.Dir, fmt.Sprint(records))
	w.Env = append(w.Env, m.workerEnv...)
	w.start()
	testutil.Until(m.t, "a worker's first record", func() bool { return w.stdout.String() != "" })
	return w
}

// checkLedgers compares the log with what the workers say that they logged, and returns how much that is.
func checkLedgers(t *testing.T, dir string) int {
	t.Helper()
	accepted, err := checker.ReadLedgers(dir)
	testutil.Must(t, err)
	report, err := checker.Check(accepted, checker.Destination{Path: filepath.Join(dir, "logs", "app.jsonl")})
	testutil.Must(t, err)
	testutil.Must(t, report.Err())
	if report.Dropped > 0 || accepted.Records() == 0 {
		t.Errorf("of %d records: %v", accepted.Records(), report)
	}
	t.Log(report)
	run(t, dir, 0, "verify")
	return accepted.Records()
}

// TestRandomKills kills workers and masters at random, while files are rotated and compressed, and the status page follows them.
func TestRandomKills(t *testing.T) {
	dir := workDir(t)
	env := []string{"LOGBRAID_HANDLERS=json://logs/app.jsonl?rotate=256KiB&compress=zstd", "LOGBRAID_HTTP=127.0.0.1:0", fmt.Sprint("LOGBRAID_LISTEN=127.0.0.1:", freeport.Get(t))}
	m := startMaster(t, dir, env...)
	workers := []*process{startWorker(m, 0), startWorker(m, 0)}
	random := rand.New(rand.NewPCG(1, 2))
	kills := map[string]int{}
	for range long.Or(12, 100) {
		time.Sleep(time.Duration(random.IntN(300)) * time.Millisecond) // the moment of the kill
		if i := random.IntN(len(workers) + 1); i < len(workers) {
			workers[i].kill()
			workers[i] = startWorker(m, 0)
			kills["worker"]++
		} else {
			m.kill()
			m = startMaster(t, dir, env...)
			kills["master"]++
		}
	}
	testutil.Until(t, "rotation", func() bool { return rotations(dir) > 2 })
	for _, w := range workers {
		w.kill()
	}
	m.close()
	t.Log("kills:", kills)
	checkLedgers(t, dir)
}

// TestRotationWhilePageAndFollowerRead: the status page and "logs -f" have the active file open at each rotation.
func TestRotationWhilePageAndFollowerRead(t *testing.T) {
	dir := workDir(t)
	m := startMaster(t, dir, rotating, "LOGBRAID_HTTP=127.0.0.1:0")
	startWorker(m, 1).expectExit(0)
	follower := prepare(t, dir, "logs", "-f", "--json", "--logger", "load").start()
	followed := func() int { return strings.Count(follower.stdout.String(), "\n") }
	testutil.Until(t, "the follower's first record", func() bool { return followed() == 1 })
	startWorker(m, 3000).expectExit(0)
	testutil.Until(t, "the follower's last record", func() bool { return followed() == 3001 })
	m.close()
	if n := checkLedgers(t, dir); n != 3001 || rotations(dir) < 10 || strings.Contains(m.stderr.String(), "postponed") {
		t.Errorf("%d records, %d rotations\n%s", n, rotations(dir), &m.stderr)
	}
}

// TestRotationWithFileHeldOpen: os.Open keeps a file from being renamed, as most programs do.
func TestRotationWithFileHeldOpen(t *testing.T) {
	dir := workDir(t)
	m := startMaster(t, dir, rotating)
	editor, err := os.Open(filepath.Join(dir, "logs", "app.jsonl"))
	testutil.Must(t, err)
	defer editor.Close()
	startWorker(m, 1000).expectExit(0)
	m.close()
	m = startMaster(t, dir, rotating) // with a rotation that is due
	startWorker(m, 1000).expectExit(0)
	testutil.Until(t, "one warning for each master", func() bool { return count(dir, "rotation postponed") == 2 })
	if n := count(dir, "row"); n != 2000 {
		t.Errorf("%d of 2000 records in the file that is held open", n)
	}
	editor.Close()
	startWorker(m, 1000).expectExit(0)
	m.close()
	if n := checkLedgers(t, dir); n != 3000 || rotations(dir) < 2 {
		t.Errorf("%d records, %d rotations", n, rotations(dir))
	}
}

// TestTornLastLine: the handle that appends to a log file may not truncate it.
func TestTornLastLine(t *testing.T) {
	dir := workDir(t)
	testutil.Must(t, os.Mkdir(filepath.Join(dir, "logs"), 0o700))
	testutil.WriteFile(t, filepath.Join(dir, "logs", "app.log"), "whole\ntor\x00\x00") // as after a power loss
	m := startMaster(t, dir, "LOGBRAID_HANDLERS=file://logs/app.log")
	startWorker(m, 1).expectExit(0)
	m.close()
	text, err := os.ReadFile(filepath.Join(dir, "logs", "app.log"))
	if err != nil || !strings.HasPrefix(string(text), "whole\n2") || !strings.Contains(string(text), "row") {
		t.Errorf("%v\n%s", err, text)
	}
}

// TestClosedPipe is "logbraid logs | head -1".
func TestClosedPipe(t *testing.T) {
	dir := workDir(t)
	m := startMaster(t, dir, "LOGBRAID_HANDLERS=json://logs/app.jsonl")
	startWorker(m, 2000).expectExit(0)
	m.close()
	p := prepare(t, dir, "logs")
	p.Stdout = nil
	pipe, err := p.StdoutPipe()
	testutil.Must(t, err)
	p.start()
	_, err = bufio.NewReader(pipe).ReadString('\n')
	testutil.Must(t, err)
	pipe.Close()
	p.expectExit(0)
	if complaint := p.stderr.String(); complaint != "" {
		t.Error(complaint)
	}
}

func TestStatsWithoutCollector(t *testing.T) {
	for _, args := range [][]string{{"stats"}, {"stats", "--http", fmt.Sprint("127.0.0.1:", freeport.Get(t))}} {
		if p := run(t, workDir(t), 1, args...); !strings.Contains(p.stderr.String(), "no collector is running") {
			t.Errorf("%q: %s", args, &p.stderr)
		}
	}
}
