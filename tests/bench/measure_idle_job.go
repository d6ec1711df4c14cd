package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"time"
)

// idleJobWindow is a multiple of the intervals of the roll call and of the relay's check for ended processes.
const idleJobWindow = 20 * time.Second

// idleJobs counts the wake-ups of all processes of an idle job, at the same time as those of one of the release.
func idleJobs(ctx context.Context, b *Bench) (bars []Bar, err error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(b.Dir, "idle-job")
	if err != nil {
		return nil, err
	}
	r := b.round(ctx, dir)
	defer r.kill()
	copies, life := []string{"1", "16"}, fmt.Sprint((standbySettle + idleJobWindow + 2*time.Second).Seconds())
	var jobs []*process // for each number of copies today's, then the release's
	for i := range 2 * len(copies) {
		p, err := r.Start(exec.Command(programs[i%2], "run", "--dir", strconv.Itoa(i), "-n", copies[i/2], "--", "sleep", life))
		if err != nil {
			return nil, err
		}
		jobs = append(jobs, p)
	}
	wakeUps := func() (counts []float64) {
		for _, p := range jobs {
			counts = append(counts, activityOf(strconv.Itoa(p.cmd.Process.Pid)).wakeUps)
		}
		return counts
	}
	time.Sleep(standbySettle)
	before := wakeUps()
	time.Sleep(idleJobWindow)
	after := wakeUps()
	if before[0] == 0 {
		return nil, errors.New("/proc has no scheduler statistics")
	}
	for _, p := range jobs {
		err = errors.Join(err, r.Wait(p))
	}
	rate := func(i int) float64 { return (after[i] - before[i]) / idleJobWindow.Seconds() }
	for i, n := range copies {
		bars = append(bars, versus("an idle job with -n "+n+": wake-ups", Pair{theRelease, rate(2 * i), rate(2*i + 1), "a second"}, 1.5))
	}
	return bars, err
}
