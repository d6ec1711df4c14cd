package overview

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// listedEndings is how many jobs are listed next to the error groups.
const listedEndings = 5

// EndingLines describes the most recent jobs that ended badly, newest first.
func EndingLines(jobs []reader.Job, now time.Time) (lines []string) {
	bad := slices.DeleteFunc(slices.Clone(jobs), func(j reader.Job) bool { return !j.Status.Bad() })
	for _, j := range slices.Backward(bad[max(0, len(bad)-listedEndings):]) {
		what := j.Title()
		if what == "" {
			what = strings.Join(j.Apps, ", ")
		}
		if what != "" {
			what = text.Printable(what) + ", "
		}
		lines = append(lines, fmt.Sprintf("job %s (%sstarted %s) %s", j.ID, what, text.Clock(j.Started, now), howEnded(j.JobEnding)))
	}
	if more := len(bad) - listedEndings; more > 0 {
		lines = append(lines, fmt.Sprintf(program.Hint(`and %d more; "logbraid jobs --failed" lists all`), more))
	}
	return lines
}

func howEnded(e reader.JobEnding) string {
	switch {
	case e.Status == reader.Killed:
		return "was killed by " + text.Printable(e.Signal)
	case e.Status == reader.Died && e.Signal != "":
		return "died of " + text.Printable(e.Signal)
	case e.Status == reader.Died:
		return "died without an end record"
	case e.Error != "":
		return "failed: " + text.Printable(e.Error)
	}
	return fmt.Sprintf("failed with exit status %d", *e.ExitStatus)
}

// JobDuration formats a job's duration. A leading > marks a lower bound: the time until the job's last record.
func JobDuration(j reader.Job) string {
	d := roundDuration(time.Duration(j.DurationMS) * time.Millisecond)
	if j.Status == reader.Died || j.Status == reader.Unknown {
		return ">" + d.String()
	}
	return d.String()
}

func roundDuration(d time.Duration) time.Duration {
	switch {
	case d >= time.Minute:
		return d.Round(time.Second)
	case d >= time.Second:
		return d.Round(100 * time.Millisecond)
	}
	return d
}
