//go:build integration && unix

package programs

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// Every call that returned is in the log whole and once, while children and masters are killed.
func TestKillsLoseNoAcceptedRecord(t *testing.T) {
	t.Parallel()
	for i, how := range []string{"print", "logging", "module"} {
		for k, unbuffered := range []string{"", "1"} {
			t.Run(how+",unbuffered="+unbuffered, func(t *testing.T) {
				seed, total := 2*i+k, long.Or(2_000, 100_000)
				if seed > 0 {
					long.Costly(t)
				}
				chance := rand.New(rand.NewPCG(uint64(seed), 0))
				batchWait := "LOGBRAID_BATCH_WAIT=" + []string{"", "100ms", "250ms"}[chance.IntN(3)]
				t.Log(batchWait)
				j := newJob(t, "PYTHONUNBUFFERED="+unbuffered, batchWait)
				master := j.start("--", j.python("sys"), j.source("testdata/ledger.py"), strconv.Itoa(seed), strconv.Itoa(total), how)
				for quarter := range 4 {
					j.write("quarter"+strconv.Itoa(quarter), "")
					at := quarter*total/4 + chance.IntN(total/4)
					harness.Until(t, "progress", func() bool { return strings.Count(j.read("ledger"), "\n") > at })
					master.Kill()
					if quarter < 3 {
						master = j.start("--", "sh", "-c", "echo master "+strconv.Itoa(quarter)+" >up; exec cat")
						harness.Until(t, "the next master", func() bool { return j.read("up") == fmt.Sprintln("master", quarter) })
					}
				}
				harness.Until(t, "the job's end", func() bool { return j.read("finished") != "" })
				j.deliverAll()
				checkLedger(j)
			})
		}
	}
}

// deliverAll runs a master until the relays of earlier ones have ended and their buffers are delivered.
func (j *job) deliverAll() {
	p := j.start("--", "sh", "-c", "echo yes >delivering; exec cat")
	harness.Until(j.T, "the buffers to be delivered", func() bool {
		started, rings := j.read("delivering") != "", 0
		entries, _ := os.ReadDir(j.path("logs/.logbraid/buffer"))
		for _, e := range entries {
			if strings.HasSuffix(e.Name(), ".ring") {
				rings++
			}
		}
		return started && rings == 1
	})
	p.CloseInput()
	p.WaitOK()
}

func checkLedger(j *job) {
	next, pids, cut := map[int]int{}, map[int]int{}, 0
	for _, r := range j.log() {
		var life, number, size int
		text := strings.TrimPrefix(r.Msg, "INFO:root:")
		_, _ = fmt.Sscanf(text, "<%d %d %d", &life, &number, &size)
		want := fmt.Sprintf("<%d %d %d %s>", life, number, size, strings.Repeat(string(rune('a'+life%26)), size))
		switch {
		case r.Unfinished && text != want && strings.HasPrefix(want, text):
			cut++ // killed within a call, which the ledger then lacks
			continue
		case text != want:
			j.Fatalf("torn or merged: %v", r)
		case number != next[life]:
			j.Fatalf("want number %d: %v", next[life], r)
		case r.PID == 0 || number > 0 && r.PID != pids[life]:
			j.Fatalf("want pid %d: %v", pids[life], r)
		}
		next[life], pids[life] = number+1, r.PID
	}
	calls := 0
	for line := range strings.Lines(j.read("ledger")) {
		if len(line) != 14 { // a kill has cut an entry at the end of a page
			line = line[max(0, len(line)-14):]
		}
		var life, number int
		if _, err := fmt.Sscan(line, &life, &number); err == nil && number >= next[life] {
			j.Fatalf("lost: %s", line)
		}
		calls++
	}
	j.Logf("%d calls, %s children and 4 masters killed, %d interrupted calls marked as unfinished", calls, j.read("finished"), cut)
}
