package consumer

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A jobLog is a log of jobs that are named by a capital letter.
type jobLog struct {
	fileLog
	seqs map[string]int
	now  time.Time
}

func newJobLog(t *testing.T, events string) *jobLog {
	l := &jobLog{fileLog: newFileLog(t), seqs: map[string]int{}, now: time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC)}
	l.setMain("app.jsonl")
	l.add(events)
	return l
}

// add appends a record for each word. With "^A", job A starts a collector, and with "+A" it joins one. "A1" is a record
// of its worker, and "x1" one of a worker whose run names no job.
func (l *jobLog) add(events string) {
	var text strings.Builder
	for _, event := range strings.Fields(events) {
		job := strings.Repeat(strings.TrimLeft(event, "^+")[:1], wire.RunIDLen)
		msg, app, worker, run := event, "a", "w", job+"-WWWWWWWWWW"
		switch event[0] {
		case '^':
			msg, app, worker, run = wire.MsgCollectorStarted, wire.OwnLogger, wire.CollectorWorkerName, job
		case '+':
			msg, app, worker, run = wire.MsgJobStarted, wire.OwnLogger, wire.JobWorkerName, job+"-JJJJJJJJJJ"
		case 'x':
			run = strings.ToUpper(job)
		}
		l.seqs[run]++
		l.now = l.now.Add(time.Second)
		fmt.Fprintf(&text, `{"time":%q,"level":"info","logger":%q,"msg":%q,"app":%[2]q,"worker":%[4]q,"run":%q,"seq":%d}`+"\n",
			l.now.Format(jsonline.TimeLayout), app, msg, worker, run, l.seqs[run])
	}
	testutil.AppendFile(l.t, l.path, text.String())
}

// expectLoop compares one loop with want: records by their messages, and gaps by their counts.
func (l *jobLog) expectLoop(c *Consumer, want string) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), 5*time.Second)
	defer cancel()
	var got []string
	for rec, err := range c.Records(ctx) {
		if gap, ok := err.(*Gap); ok {
			got = append(got, fmt.Sprint("missed:", gap.Missed))
			continue
		}
		testutil.Must(l.t, err)
		got = append(got, rec.Msg)
	}
	if got := strings.Join(got, " "); got != want {
		l.t.Errorf("got %q, want %q", got, want)
	}
}

// expectStart is expectLoop for one start of a durable consumer of the workers' records.
func (l *jobLog) expectStart(cfg Config, want string) {
	l.t.Helper()
	cfg.Durable = "d"
	cfg.FilterExpr = "app=a"
	c := l.start(cfg)
	l.expectLoop(c, want)
	testutil.Must(l.t, c.Close())
}

func TestLastJobContinuesIntoLaterJobsOnly(t *testing.T) {
	for name, test := range map[string]struct{ before, after, want string }{
		"in sequence":     {"^A A1 ^C C1", "C2 ^D D1 x1", "C2 D1 x1"},
		"overlapping":     {"^A A1 +C A2 C1", "A3 +D D1 C2 A4", "D1 C2"},
		"quiet older job": {"^A A1 +B " + strings.Repeat("B1 ", 5000) + "+C C1", "A2 +D D1", "D1"},
		"older collector": {"^A x1 +C x2 C1", "x3 C2 x4 ^D x5 A1", "C2 x5"},
	} {
		run := func(how string, scenario func(*jobLog)) {
			t.Run(name+"/"+how, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { scenario(newJobLog(t, test.before)) })
			})
		}
		follower := Config{Job: "last", Follow: true, FilterExpr: "app=a"}
		run("one loop", func(l *jobLog) {
			time.AfterFunc(time.Second, func() { l.add(test.after) })
			l.expectLoop(l.start(follower), "C1 "+test.want)
		})
		run("two loops", func(l *jobLog) {
			c := l.start(follower)
			l.expectLoop(c, "C1")
			l.add(test.after)
			l.expectLoop(c, test.want)
		})
		run("restart", func(l *jobLog) {
			l.expectStart(Config{Job: "last"}, "C1")
			l.add(test.after)
			l.expectStart(Config{Job: "last"}, test.want)
		})
	}
}

func TestLastJobResumesAfterItIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newJobLog(t, "^A A1")
		l.expectStart(Config{Job: "last"}, "A1")
		testutil.Must(t, os.Remove(l.path))
		l.add("^B B1 +C C1")
		l.expectStart(Config{Job: "last"}, "missed:0 B1 C1")
	})
}

func TestLastJobResumesCheckpointOfEarlierRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newJobLog(t, "^A A1")
		l.expectStart(Config{Job: "last"}, "A1")
		l.downgradeCheckpoint()
		l.add("A2 ^B B1 ^C C1")
		l.expectStart(Config{Job: "last"}, "A2 B1 C1")
	})
}

func TestChangeOfJobYieldsGapForSkippedRecords(t *testing.T) {
	const overlapping = "^A +B B1 B2 A1 B3"
	atA1 := time.Date(1999, 1, 1, 0, 0, 5, 0, time.UTC)
	for name, test := range map[string]struct {
		events string
		next   Config
		want   string
	}{
		"overlapping":  {overlapping, Config{Job: "2"}, "missed:2 B3"},
		"all jobs":     {overlapping, Config{}, "missed:2 B3"},
		"last":         {overlapping, Config{Job: "last"}, "missed:2 B3"},
		"enclosed":     {"^A +B B1 A1", Config{Job: "2"}, "missed:1"},
		"in sequence":  {"^A A1 ^B B1", Config{Job: "2"}, "B1"},
		"filtered out": {overlapping, Config{Job: "2", Where: []string{"msg=B3"}}, "B3"},
		"before Since": {overlapping, Config{Job: "2", Since: atA1}, "B3"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newJobLog(t, test.events)
				l.expectStart(Config{Job: "1", Since: test.next.Since}, "A1")
				uncommitted := test.next
				uncommitted.ManualCommit = true
				l.expectStart(uncommitted, test.want)
				l.expectStart(test.next, test.want)
				l.expectStart(test.next, "")
				l.expectStart(Config{Job: "1"}, "")
			})
		})
	}
}
