package overview

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/recordtext"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// maxListedEndings is how many jobs are listed next to the error groups.
const maxListedEndings = 5

// FailedJobLines describes the most recent jobs that ended badly, newest first.
func FailedJobLines(jobs []reader.Job, now time.Time) (lines []string) {
	var bad []*reader.Job
	for i := range jobs {
		if jobs[i].Status.IsFailure() {
			bad = append(bad, &jobs[i])
		}
	}
	for _, j := range slices.Backward(bad[max(0, len(bad)-maxListedEndings):]) {
		title := j.Title()
		if title == "" {
			title = strings.Join(j.Apps, ", ")
		}
		if title != "" {
			title = text.Printable(title) + ", "
		}
		lines = append(lines, fmt.Sprintf("job %s (%sstarted %s) %s",
			j.ID, title, text.FormatTime(j.Started, now), describeEnding(j.JobEnding)))
	}
	if more := len(bad) - maxListedEndings; more > 0 {
		lines = append(lines, fmt.Sprintf(program.RewriteCommands(`and %d more; "logbraid jobs --failed" lists all`), more))
	}
	return lines
}

func describeEnding(e reader.JobEnding) string {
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

// FormatJobDuration formats a job's duration. A leading > marks a lower bound: the time until the job's last record.
func FormatJobDuration(j reader.Job) string {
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

// ShowsTaskHosts reports whether a list of tasks needs their hosts: the log has several, or a task is not on this one.
func ShowsTaskHosts(list wire.TaskList) bool {
	local := machine.HostName()
	return list.SeveralHosts || slices.ContainsFunc(list.Tasks, func(t wire.Task) bool { return t.Host != "" && t.Host != local })
}

// FormatTaskAge formats a task's age, or returns "-" if it is unknown.
func FormatTaskAge(t wire.Task) string {
	if t.Started.IsZero() {
		return "-"
	}
	return roundDuration(time.Duration(t.Age*1000) * time.Millisecond).String()
}

// FormatTaskFields formats a task's fields as in a record's text.
func FormatTaskFields(t wire.Task) string {
	var texts []string
	for _, f := range recordtext.Split(t.Fields).Fields {
		texts = append(texts, f.Text)
	}
	return strings.Join(texts, " ")
}
