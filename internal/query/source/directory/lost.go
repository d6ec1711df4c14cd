package directory

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/timeindex"
	"github.com/logbraid/logbraid/pkg/record"
)

// lostNote returns a note on the records of a question that have never reached the log, unless their loss is accepted. It leaves
// out what a running collector or another log may still explain, as "logbraid collect" does for its exit code.
// severalLogs means that an earlier log, which may have the start of a run, can be among the sources.
func (e evidence) lostNote(ctx context.Context, q question, severalLogs bool) string {
	state := e.findings()
	history := state.VerdictHistory
	incidents := history.UnsettledTotals()
	suspects := map[string]*suspect{}
	attributed := map[verdict.Cause]uint64{}
	for id, run := range state.Runs {
		attributed[run.Incident]++
		if severalLogs {
			run.Settled.Lost = max(run.Settled.Lost, run.LostEarly)
		}
		s := newSuspect(q, id, run)
		if incidents.Count(run.Incident) > 0 && !q.beginsAfter(history.FoundAt[run.Incident].Time) {
			s.atEnd = append(s.atEnd, verdict.Finding{Cause: run.Incident, Count: 1})
		}
		if len(s.within)+len(s.atEnd) > 0 && q.coversRun(s.Identity) {
			suspects[id] = s
		}
	}
	findings := e.dateLosses(ctx, q, suspects)
	for _, f := range incidents.Without(verdict.Unfinished, verdict.Unseen).Findings {
		if f.Count > attributed[f.Cause] && !q.beginsAfter(history.FoundAt[f.Cause].Time) {
			findings = append(findings, f)
		}
	}
	for _, r := range history.Rejections {
		count := verdict.SubSat(r.Records, r.SettledCount)
		if count > 0 && q.coversRunID(r.Run) && !q.beginsAfter(r.FoundAt) {
			findings = append(findings, verdict.Finding{Cause: verdict.Rejected, Count: count, Detail: "run " + r.Run})
		}
	}
	v := verdict.Of(findings...)
	switch v.State {
	case verdict.Complete:
		return ""
	case verdict.Incomplete:
		return e.source.withAdvice("records are missing: " + verdict.Describe(v.Findings))
	}
	return e.source.withAdvice("records may be missing: " + verdict.Describe(v.Findings))
}

// A suspect is a run whose losses may concern a question.
type suspect struct {
	record.Identity
	lastSeq       uint64
	within, atEnd []verdict.Finding // losses among its records, and after its last one
	period        timeindex.Period  // in which a missing record concerns the question

	// The state of the search for its holes.
	seq          uint64
	time         string // of the record with that seq
	holeInPeriod bool
	missing      uint64 // seqs between its records
	// startInPeriod is set if its first seqs are missing, and may be from the period. Retention may have deleted them.
	startInPeriod bool
}

func newSuspect(q question, id string, run journal.Run) *suspect {
	s := &suspect{Identity: identityOf(id, run.Subject), lastSeq: run.LastSeq}
	unsettled := verdict.Of(
		verdict.Finding{Cause: verdict.Lost, Count: verdict.SubSat(run.Lost, run.Settled.Lost)},
		verdict.Finding{Cause: verdict.Dropped, Count: verdict.SubSat(run.NetDropped(), run.Settled.Dropped)})
	if !unsettled.Complete() && !q.beginsAfter(run.LossFoundAt) {
		s.within = unsettled.Findings
	}
	vanished := run.Vanished && !run.Ended && !run.Settled.End
	if vanished && !q.beginsAfter(run.UnresponsiveSince) {
		s.atEnd = []verdict.Finding{{Cause: verdict.Vanished, Count: 1}}
	}
	return s
}

// identityOf returns the names of a run, given the subject that it is bound to.
func identityOf(run, subject string) record.Identity {
	tokens := strings.Split("."+subject, ".")
	app, _ := wire.UnescapeToken(tokens[len(tokens)-2]) // the collector has validated the subject
	worker, _ := wire.UnescapeToken(tokens[len(tokens)-1])
	return record.Identity{App: app, Worker: worker, Run: run}
}

// dateLosses returns the findings of the suspects that may lack a record of the question's period. The journal has only the
// time at which a loss was found, which may be hours later, so the records around each hole in a run's seqs date it.
func (e evidence) dateLosses(ctx context.Context, q question, suspects map[string]*suspect) (findings []verdict.Finding) {
	undated := map[string]*suspect{}
	for id, s := range suspects {
		since, until := q.period()
		if j := q.job(); j != nil && wire.JobOf(id) == "" && !j.end().IsZero() {
			if until.IsZero() || j.end().Before(until) {
				until = j.end()
			}
		}
		s.period = timeindex.PeriodOf(since, until)
		s.holeInPeriod = s.period == timeindex.Period{}
		if !until.IsZero() || !since.IsZero() && len(s.within) > 0 {
			undated[id] = s
		}
	}
	failed := len(undated) > 0 && e.findHoles(ctx, undated) != nil
	for _, id := range slices.Sorted(maps.Keys(suspects)) {
		s := suspects[id]
		endsInPeriod := failed || s.period.Until == "" || s.time < s.period.Until
		lacksEnd := endsInPeriod && s.seq < s.lastSeq
		var found []verdict.Finding
		lacksStart := s.startInPeriod && s.missing < verdict.Of(s.within...).Missing
		inPeriod := s.holeInPeriod || lacksStart || lacksEnd
		if failed || inPeriod {
			found = s.within
		}
		if endsInPeriod {
			found = append(found, s.atEnd...)
		}
		for _, f := range found {
			f.Detail = fmt.Sprintf("%s/%s, run %s", s.App, s.Worker, id)
			findings = append(findings, f)
		}
	}
	return findings
}

// findHoles passes each suspect its records.
func (e evidence) findHoles(ctx context.Context, suspects map[string]*suspect) error {
	req := source.Request{Plan: source.Plan{SkipValidation: true}}
	if len(suspects) == 1 {
		req.Filter.Run = slices.Collect(maps.Keys(suspects))[0]
	}
	var tail jsonline.TrailerScanner
	return e.source.Read(ctx, req, source.Sink{Skipped: new(source.SkipCounts), Show: func(f source.Result) error {
		if !tail.Scan(f.Line) {
			tail = jsonline.TrailerScanner{}
		} else if s := suspects[string(tail.Run)]; s != nil {
			s.add(tail.Seq, string(f.Line[len(jsonline.HeadOpen):][:jsonline.TimeLen]))
		}
		return nil
	}})
}

// add takes the run's next record.
func (s *suspect) add(seq uint64, time string) {
	reachesPeriod := time >= s.period.Since && (s.period.Until == "" || s.time < s.period.Until)
	switch {
	case seq <= s.seq+1:
	case s.seq == 0:
		s.startInPeriod = reachesPeriod
	default:
		s.holeInPeriod = s.holeInPeriod || reachesPeriod
		s.missing += seq - s.seq - 1
	}
	s.seq, s.time = seq, time
}
