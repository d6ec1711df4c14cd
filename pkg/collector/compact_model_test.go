package collector

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// A modelRun is all that has happened to a run.
type modelRun struct {
	*publisher
	written         []uint64
	seen            int64
	ended, vanished bool
	forgotten       bool // by the table
}

// A tableModel forgets nothing. It drives a collector with a small run table, and compares the two after each step.
type tableModel struct {
	*tableRig
	random          *rand.Rand
	runs            []*modelRun
	totals, atStart Totals
	returned        uint64 // forgotten runs that came back; their earlier part stays unfinished
}

func TestRunTableAgainstModel(t *testing.T) {
	long.Costly(t)
	for seed := range long.Or[uint64](4, 200) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			m := &tableModel{tableRig: newTableRig(t, 4<<(seed%4)), random: rand.New(rand.NewPCG(seed, 0))}
			for range 500 {
				m.step()
				m.compare()
			}
			m.compareFiles()
		})
	}
}

func (m *tableModel) step() {
	switch n := m.random.IntN(100); {
	case n < 35 || len(m.runs) == 0:
		r := &modelRun{publisher: newPublisher("etl", fmt.Sprint("w", m.random.IntN(1+len(m.runs))))}
		m.runs = append(m.runs, r)
		m.send(r)
	case n < 55:
		if r := m.pick(); !r.forgotten || !r.ended {
			m.send(r)
		}
	case n < 70:
		m.resend(m.pick())
	case n < 75:
		m.killAll()
	case n < 78:
		m.reopen()
		m.atStart = m.totals
	case n < 81:
		m.fs.failWith(syscall.ENOSPC)
		m.compact()
		m.repair()
	case n < 86:
		m.acceptAndExpireFindings()
		m.compactIfDue()
	default:
		jumps := []time.Duration{time.Second, time.Second, 4 * time.Minute, time.Hour, 16 * day, 365 * day, -time.Hour, -200 * day}
		m.wait(jumps[m.random.IntN(len(jumps))])
	}
}

// pick returns any run, more often a new one.
func (m *tableModel) pick() *modelRun {
	return m.runs[len(m.runs)-1-m.random.IntN(1+m.random.IntN(len(m.runs)))]
}

func (m *tableModel) repair() {
	m.fs.repair()
	if m.retryTimer != nil {
		m.retryCommit()
	}
	m.health = health{} // or silence would not count
}

// send commits the run's next record, perhaps after a gap or a failed commit, and perhaps its end.
func (m *tableModel) send(r *modelRun) {
	var gap uint64
	if m.random.IntN(8) == 0 {
		gap = 1 + m.random.Uint64N(3)
	}
	r.log(int(gap)+1, record.Info, "l", "m")
	seq, ends := uint64(len(r.lines)), m.random.IntN(4) > 0
	enqueue := func() {
		b, payload := r.batch(seq, seq)
		b.Alive = true
		m.queue.Push(incomingMessage(r.subject, header(b), payload))
		if ends {
			m.enqueueEnd(r.publisher)
		}
	}
	if m.random.IntN(20) == 0 {
		m.fs.failWith(syscall.ENOSPC)
		enqueue()
		m.commitNext()
		enqueue()
		m.repair()
	} else {
		enqueue()
		m.commitNext()
	}
	if r.forgotten {
		m.returned++
		m.totals = m.totals.Add(Totals{Logged: seq, Written: 1, Unseen: seq - 1})
	} else {
		m.totals = m.totals.Add(Totals{Logged: gap + 1, Written: 1, Lost: gap})
	}
	*r = modelRun{publisher: r.publisher, written: append(r.written, seq), seen: m.now.Load(), ended: ends}
}

func (m *tableModel) resend(r *modelRun) {
	if r.forgotten {
		return
	}
	seq := r.written[m.random.IntN(len(r.written))]
	m.enqueue(r.publisher, seq, seq)
	m.commitNext()
	if r.vanished {
		*r = modelRun{publisher: r.publisher, written: r.written, seen: m.now.Load()}
	}
}

func (m *tableModel) killAll() {
	m.commitNext()
	m.compare()
	m.vanish()
	for _, r := range m.runs {
		if !r.ended && !r.vanished {
			r.vanished = true
			r.seen = m.now.Load()
		}
	}
}

// spares applies the documented rules. No worker name gets 100 runs here.
func (m *tableModel) spares(r *modelRun) bool {
	now, newer := m.now.Load(), 0
	for _, other := range m.runs {
		isOpen := !other.ended && !other.vanished // dating a loss renews such a run
		if isOpen || r.seen < other.seen && other.seen <= now {
			newer++
		}
	}
	age := time.Duration(now-r.seen) * time.Second
	if r.ended {
		return newer < m.maxRuns || age <= 10*time.Minute
	}
	return newer < m.maxRuns || !r.vanished || age <= 30*day
}

func (m *tableModel) compare() {
	m.t.Helper()
	known, unclosed := 0, m.returned
	for i, r := range m.runs {
		if m.table.find(r.id.Run) != nil {
			known++
		} else if !r.forgotten {
			r.forgotten = true
			if m.spares(r) {
				m.t.Fatalf("at %d: run %d is forgotten, want it spared: %+v", m.now.Load(), i, r)
			}
		}
		if !r.ended {
			unclosed++
		}
	}
	s := m.stats()
	if s.Totals != m.totals || s.Before != m.atStart || s.RunCount != known {
		m.t.Fatalf("got %+v, before %+v, %d runs; want %+v, %+v, %d", s.Totals, s.Before, s.RunCount, m.totals, m.atStart, known)
	}
	v := s.Verdict
	got := [...]uint64{v.Count(verdict.Lost), v.Count(verdict.Unseen), v.Count(verdict.Vanished) + v.Count(verdict.Unfinished)}
	if want := [...]uint64{m.totals.Lost, m.totals.Unseen, unclosed - uint64(s.Active)}; got != want {
		m.t.Fatalf("got %v, want lost, unseen and unclosed = %v", v, want)
	}
	if want := min(known, m.maxRuns+s.Active); len(s.Runs) != want {
		m.t.Fatalf("got %d rows, want %d", len(s.Runs), want)
	}
	byRun := m.table.totalsByRun()
	if len(byRun) != known || s.Packed != m.table.packed.Len() {
		m.t.Fatalf("got the totals of %d runs, and %d packed; want %d and %d", len(byRun), s.Packed, known, m.table.packed.Len())
	}
	for _, row := range s.Runs {
		if byRun[row.Run] != row.Totals {
			m.t.Fatalf("got %+v, want the totals of %+v", byRun[row.Run], row)
		}
	}
	var job Stats
	m.table.fillJobStats(&layout.Job{}, &job)
	if got, want := job.Totals.Sub(job.Before), m.totals.Sub(m.atStart); got != want || job.SinceStart.State != s.SinceStart.State {
		m.t.Fatalf("the job has %+v and %v, want %+v and %v", got, job.SinceStart, want, s.SinceStart)
	}
}

// compareFiles checks that each record is in the log once, and that the table shrinks to its bound.
func (m *tableModel) compareFiles() {
	lines := strings.SplitAfter(m.read("app.jsonl"), "\n")
	for _, r := range m.runs {
		key := `"run":"` + r.id.Run
		got := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return !strings.Contains(line, key) })
		if strings.Join(got, "") != r.text(r.written...) {
			m.t.Fatalf("got %q, want the seqs %v", got, r.written)
		}
	}
	m.killAll()
	m.wait(20 * 365 * day)
	m.closeRuns(layout.Job{}, m.maxRuns)
	m.compact()
	if got := m.stats().RunCount; got != m.maxRuns {
		m.t.Errorf("the table has %d runs in the end, want %d", got, m.maxRuns)
	}
}
