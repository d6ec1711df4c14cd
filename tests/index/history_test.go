//go:build unix

package index

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A history is a log directory, and the means to write it.
type history struct {
	t       *testing.T
	random  *rand.Rand
	root    string // the working directory; the log is in logs
	program string // today's logbraid

	padding int  // the most bytes that are added to a record
	brief   bool // each check asks only some questions

	writer     string              // of the next jobs
	options    string              // of their handler
	reader     *syscall.Credential // nil: the test's own user
	printed    int                 // the field n of the last record
	isReadOnly bool                // the directory is read-only
	expired    bool                // retention has been applied
	jobs       []job
	// logrotates: logrotate rotates this log, and the writer does not.
	logrotates bool
}

func newHistory(t *testing.T, seed uint64) *history {
	h := &history{t: t, random: rand.New(rand.NewPCG(seed, 0)), root: t.TempDir(), program: harness.Program(t, "logbraid")}
	h.writer, h.logrotates = h.program, seed%2 == 0
	h.padding = 2 << 10
	if seed%5 == 3 {
		h.padding = 32 << 10
	}
	if !h.logrotates {
		h.options = fmt.Sprintf("?rotate=%dKiB", testutil.OneOf(h.random, 64, 192)*h.padding>>10)
	}
	return h
}

func (h *history) sh(script string, args ...string) {
	h.t.Helper()
	cmd := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
	cmd.Dir = h.root
	if out, err := cmd.CombinedOutput(); err != nil {
		h.t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// A job logs what it is sent.
type job struct {
	*harness.Process
	h *history
}

// start returns once the job has a record in the log.
func (h *history) start(wrapper ...string) job {
	args := []string{h.writer, "run", "-q", "--fsync", "never", "--app", testutil.OneOf(h.random, "etl", "backup"),
		"--handler", "json://logs/app.jsonl" + h.options, "--"}
	command := []string{"sh", "-c", "cat; exit " + testutil.OneOf(h.random, "0", "0", "4")}
	j := job{harness.Start(h.t, harness.Command{Name: "job", Args: slices.Concat(args, wrapper, command), Dir: h.root}), h}
	h.jobs = append(h.jobs, j)
	j.log()
	return j
}

// print sends a random number of records, whose times are off by skew.
func (j job) print(skew time.Duration) {
	h := j.h
	levels := testutil.OneOf(h.random, []string{"info"}, []string{"info", "info", "info", "warn", "error"})
	for range 1 + h.random.IntN(testutil.OneOf(h.random, 3, 40, 120)) {
		h.printed++
		j.Send(fmt.Sprintf(`{"time":%q,"level":%q,"msg":"step","pad":%q,"n":%d}`, time.Now().Add(skew).Format(time.RFC3339Nano),
			testutil.OneOf(h.random, levels...), strings.Repeat("x", h.random.IntN(h.padding)), h.printed))
	}
}

// log prints records, and waits until they are in the files.
func (j job) log() {
	j.print(0)
	harness.Until(j.h.t, "record "+strconv.Itoa(j.h.printed), func() bool {
		all, _ := j.h.scan() // a file may just have been rotated
		return slices.ContainsFunc(all, func(r record) bool { return r.N == j.h.printed })
	})
}

func (j job) end() {
	j.CloseInput()
	j.Wait()
}

func (j job) kill() {
	j.Signal(syscall.SIGKILL)
	j.end()
}

func (h *history) oneJob() { h.start().end() }

var events = []struct {
	name   string
	happen func(*history)
}{
	{"overlapping jobs", (*history).overlap},
	{"records with other times", (*history).skewedTimes},
	{"kills, and records that a later job delivers", (*history).lateDelivery},
	{"a worker that names no job", (*history).outsideWorker},
	{"rotation", (*history).rotation},
	{"compression", (*history).compression},
	{"retention", (*history).retention},
	{"a restored backup", (*history).restore},
	{"an older release", (*history).olderRelease},
	{"a read-only directory", (*history).readOnly},
	{"a corrupt index", (*history).corruptIndex},
}

// overlap ends its jobs in any order, so one may take over the directory.
func (h *history) overlap() {
	jobs := []job{h.start(), h.start(), h.start()}
	h.check()
	h.random.Shuffle(len(jobs), func(a, b int) { jobs[a], jobs[b] = jobs[b], jobs[a] })
	for i, j := range jobs {
		testutil.OneOf(h.random, jobs[i:]...).log()
		testutil.OneOf(h.random, j.end, j.end, j.kill)()
	}
}

func (h *history) skewedTimes() {
	earlier := testutil.OneOf(h.forkRandom(), h.retryScan()...).Time
	j := h.start()
	j.print(time.Until(earlier))
	j.log()
	j.print(testutil.OneOf(h.random, -48*time.Hour, 48*time.Hour))
	j.end()
}

// forkRandom returns a source for choices that depend on timing, which must not change the later events of a seed.
func (h *history) forkRandom() *rand.Rand { return rand.New(rand.NewPCG(h.random.Uint64(), 0)) }

func (h *history) lateDelivery() {
	owner, guest := h.start(), h.start()
	owner.Pause()
	guest.print(0)
	harness.Until(h.t, "the guest's output", func() bool { return strings.HasSuffix(guest.Stdout(), fmt.Sprintf(":%d}", h.printed)) })
	guest.kill()
	owner.kill()
	h.check()
	h.oneJob()
}

func (h *history) outsideWorker() {
	h.start("env", "-u", "_LOGBRAID_JOB", h.program, "exec", "--").end()
}

// logrotate does what that program does, by renaming or with copytruncate.
func (h *history) logrotate() {
	h.sh(`cd logs
		for n in 5 4 3 2 1; do for z in "" .gz; do
			if [ -e app.jsonl.$n$z ]; then mv app.jsonl.$n$z app.jsonl.$((n+1))$z; fi
		done; done
		$1 app.jsonl app.jsonl.1; : >app.jsonl`, testutil.OneOf(h.random, "mv", "cp"))
}

// rotation writes a job into several files.
func (h *history) rotation() {
	j := h.start()
	j.log()
	if h.logrotates {
		h.check()
		h.logrotate()
	}
	j.log()
	j.end()
}

func (h *history) compression() {
	if h.logrotates {
		h.logrotate()
		h.sh("gzip -1 logs/app.jsonl.1")
		h.oneJob()
		return
	}
	h.options += "&compress=" + testutil.OneOf(h.random, "zstd", "gzip")
	j := h.start()
	harness.Until(h.t, "compression", func() bool { return len(h.files("app.jsonl.*[0-9]")) == 0 })
	j.end()
}

func (h *history) retention() {
	h.rotation()
	h.expired = true
	if h.logrotates {
		h.sh(`rm "$1"`, h.logFiles()[0])
		return
	}
	const keep = 2
	usual := h.options
	h.options += fmt.Sprint("&keep=", keep)
	j := h.start()
	harness.Until(h.t, "retention", func() bool { return len(h.logFiles()) <= keep+1 })
	j.end()
	h.options = usual
}

// restore leaves the index newer than the files. They then grow again, with other records in the same places.
func (h *history) restore() {
	h.sh("mkdir backup; cp -p logs/app.jsonl* backup")
	h.oneJob()
	h.check()
	h.sh("rm -f logs/app.jsonl.*; cp -p backup/* logs")
	if h.random.IntN(2) == 0 {
		h.check()
	}
	h.oneJob()
	h.oneJob()
}

// olderRelease writes jobs that the index does not get. Without a release it uses today's program.
func (h *history) olderRelease() {
	if *release == "" {
		defer h.setIndex(h.index())
	}
	h.writer = cmp.Or(*release, h.program)
	h.oneJob()
	h.oneJob()
	h.writer = h.program
}

func (h *history) readOnly() {
	h.oneJob()
	h.sh("chmod -R a+rX,a-w logs")
	defer h.sh("chmod -R u+w,go-rwx logs")
	reader := *h
	reader.isReadOnly = true
	if os.Getuid() == 0 { // modes do not restrict root
		h.sh(`cp "$1" logbraid; chmod a+rx .. . logbraid`, h.program)
		reader.program, reader.reader = filepath.Join(h.root, "logbraid"), &syscall.Credential{Uid: 65534, Gid: 65534}
	}
	reader.compare(reader.againstScan)
}
