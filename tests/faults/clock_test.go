//go:build unix

package faults

import (
	"fmt"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A worker's clock stalls and jumps by decades; its records stay in call order. The collector rotates hourly, and its clock
// stalls, goes back, jumps ahead, and crosses the start of daylight saving time in its time zone. It must rotate once when
// an hour begins that the file does not belong to, or the file starts more than an hour ahead, and at no other time.
func TestClocksJump(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, clockJumps)
}

func clockJumps(t *testing.T, delivery string) {
	const path = "/app.jsonl"
	dir := t.TempDir()
	// In Berlin the clock goes from 02:00 to 03:00 at 01:00 UTC on this day.
	begin := time.Date(2026, 3, 29, 0, 10, 0, 0, time.UTC)
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: dir, Clock: begin,
		Handlers: []string{"json://" + dir + path + "?every=1h&keep=1000"}}, harness.Env("TZ=Europe/Berlin"))
	r.Logs = []checker.Destination{{Path: dir + path}}
	wild, tame := harness.WorkerSpec{FrontEnd: "wild clock", Payload: 60}, harness.WorkerSpec{Payload: 60}
	w1, w2 := r.Worker("w1", wild), r.Worker("w2", tame)

	files := 1
	for _, step := range []struct {
		what    string
		to      time.Time
		rotates bool
	}{
		{"stands still", begin, false},
		{"goes on within the hour", begin.Add(49 * time.Minute), false},
		{"is set to summer time", begin.Add(50 * time.Minute), true},
		{"goes on in summer time", begin.Add(109 * time.Minute), false},
		{"is set back by two hours", begin.Add(-10 * time.Minute), false},
		{"stands still there", begin.Add(-10 * time.Minute), false},
		{"comes back to where it was", begin.Add(109 * time.Minute), false},
		{"jumps ahead by ten years", begin.AddDate(10, 0, 0), true},
		{"stands still in the future", begin.AddDate(10, 0, 0), false},
		{"is set right", begin.Add(110 * time.Minute), true},
		{"goes on", begin.Add(110*time.Minute + time.Hour), true},
		{"is at the beginning of time", time.Unix(0, 0), true},
	} {
		r.Collector.SetClock(step.to)
		for range 5 { // commits, each of which could rotate
			w1.Log(20)
			r.WaitWritten(w1)
			w2.Log(20)
			r.WaitWritten(w2)
		}
		if step.rotates {
			files++
		}
		generations, err := checker.Generations(dir + path)
		testutil.Must(t, err)
		if len(generations) != files {
			t.Errorf("the clock %s: %d files, not %d", step.what, len(generations), files)
			files = len(generations)
		}
	}

	// Now set the clock back and forth as fast as possible. There may be at most one new file per change.
	w1.BeginLog(2000)
	w2.BeginLog(2000)
	for i := range 40 {
		r.Collector.SetClock(begin.Add(time.Duration(i*i*i%29-14) * 40 * time.Minute))
	}
	w1.WaitLogged()
	w2.WaitLogged()
	r.Finish(w1, w2)
	r.Check()
	if generations, err := checker.Generations(dir + path); err != nil || len(generations) > files+40 {
		t.Error(fmt.Sprint(len(generations), " files; ", files, " before the clock was set forty times; ", err))
	}
}
