package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	standbySettle = 6 * time.Second
	standbyWindow = 10 * time.Second // two roll calls
)

// idleStandby measures an idle job that shares its directory with an earlier one, at the same time as one of the release.
func idleStandby(ctx context.Context, b *Bench) ([]Result, error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(b.Dir, "standby")
	if err != nil {
		return nil, err
	}
	r := b.round(ctx, dir)
	defer r.kill()
	var jobs []*process // of each program a leader, then a standby
	for i := range 4 {
		p, err := r.Start(exec.Command(programs[i/2], "run", "--dir", strconv.Itoa(i/2), "--", "cat"))
		if err != nil {
			return nil, err
		}
		if err := errors.Join(p.Send("ready"), p.Await("ready")); err != nil {
			return nil, err
		}
		jobs = append(jobs, p)
	}
	now, release := strconv.Itoa(jobs[1].cmd.Process.Pid), strconv.Itoa(jobs[3].cmd.Process.Pid)
	time.Sleep(standbySettle)
	began, before := time.Now(), [2]activity{activityOf(now), activityOf(release)}
	time.Sleep(standbyWindow)
	seconds, after := time.Since(began).Seconds(), [2]activity{activityOf(now), activityOf(release)}
	if before[0].wakeUps == 0 {
		return nil, errors.New("/proc has no scheduler statistics")
	}
	for _, i := range []int{1, 0, 3, 2} {
		if err := errors.Join(jobs[i].stdin.Close(), r.Wait(jobs[i])); err != nil {
			return nil, err
		}
	}
	wakeUps := func(i int) float64 { return (after[i].wakeUps - before[i].wakeUps) / seconds }
	percent := func(i int) float64 { return 100 * (after[i].cpu - before[i].cpu) / seconds }
	return []Result{
		{What: "an idle job that shares a directory: wake-ups a second", Got: wakeUps(0), Limit: 25, AtMost: true,
			Detail: formatNumber(wakeUps(1)) + " in the release"},
		compareCosts("an idle job that shares a directory: CPU time", Pair{theRelease, percent(0), percent(1), "% of a core"}, noLimit),
	}, ctx.Err()
}

// activity is what the threads of a process and its descendants have done since they began.
type activity struct {
	wakeUps float64 // voluntary context switches
	cpu     float64 // seconds
}

func activityOf(pid string) (a activity) {
	threads, _ := filepath.Glob("/proc/" + pid + "/task/*") // the pattern is valid
	for _, thread := range threads {
		read := func(name string) string {
			text, _ := os.ReadFile(filepath.Join(thread, name)) // a thread may have ended
			return string(text)
		}
		var switches, nanoseconds float64
		_, status, _ := strings.Cut(read("status"), "\nvoluntary_ctxt_switches:")
		_, _ = fmt.Sscan(status, &switches)
		_, _ = fmt.Sscan(read("schedstat"), &nanoseconds)
		a.wakeUps, a.cpu = a.wakeUps+switches, a.cpu+nanoseconds/1e9
		for child := range strings.FieldsSeq(read("children")) {
			of := activityOf(child)
			a.wakeUps, a.cpu = a.wakeUps+of.wakeUps, a.cpu+of.cpu
		}
	}
	return a
}
