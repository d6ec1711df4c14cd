package reader

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// progressEvery is the least time between two progress frames.
const progressEvery = 250 * time.Millisecond

// Handlers returns the handlers, by call, with which a page serves the log in paths to readers on other machines. For each
// answer, newPacer returns a function that a scan calls often, and that may sleep.
func Handlers(paths []string, newPacer func(context.Context, *remote.Writer) func()) map[string]http.HandlerFunc {
	handlers := map[string]http.HandlerFunc{}
	for _, name := range []string{
		callSources, callCaveats, callRecords, callHints, callJobs, callJob, callJobID, callJobBefore, callJobRanges, callFingerprint,
	} {
		handlers[name] = remote.Handler(func(ctx context.Context, arguments callArguments, out *remote.Writer) (any, error) {
			a := &answerer{callArguments: arguments, began: time.Now(), out: out, pace: newPacer(ctx, out)}
			log, err := Open(paths...)
			if err != nil {
				return nil, encodeError(err)
			}
			result, err := a.answer(ctx, log, name)
			if err != nil {
				return nil, encodeError(err)
			}
			return result, log.Err()
		})
	}
	return handlers
}

func encodeError(err error) error {
	if errors.Is(err, remote.ErrUnavailable) {
		return err
	}
	for code, sentinel := range map[string]error{codeNoLog: ErrNoLog, codeNoJob: ErrNoJob, codeStop: errStop} {
		if errors.Is(err, sentinel) {
			return &remote.Error{Message: err.Error(), Code: code}
		}
	}
	return err
}

// An answerer answers one call.
type answerer struct {
	callArguments
	began   time.Time
	out     *remote.Writer
	pace    func()
	payload []byte
}

func (a *answerer) answer(ctx context.Context, log *Log, name string) (any, error) {
	if name == callSources {
		return log.describeSources(), nil
	}
	i := slices.IndexFunc(log.sources, func(s Source) bool { return s.Path == a.Source })
	if i < 0 {
		return nil, errors.New("the page serves another log than when the question began; ask again")
	}
	s := log.sources[i]
	s.pickedJob = a.PickedJob
	switch name {
	case callCaveats:
		return s.readFileNotes(log.sources, dirCache{}), nil
	case callHints:
		return nil, a.sendHints(ctx, s)
	case callJobs:
		jobs, notes, err := s.readJobs(ctx, JobWindow{Since: a.SkipTo, Last: a.Last})
		return newJobList(jobs, notes), err
	case callJob:
		jobs, err := s.readJob(ctx, a.Job)
		return newJobList(jobs, nil), err
	case callJobID:
		return s.resolveJobID(ctx, a.Job)
	case callJobBefore:
		return s.jobBefore(ctx, a.Job)
	case callJobRanges:
		return s.readJobRanges(ctx)
	case callFingerprint:
		return s.fingerprint(ctx)
	}
	return a.sendRecords(ctx, s)
}

func (l *Log) describeSources() (infos []sourceInfo) {
	for _, s := range l.sources {
		infos = append(infos, sourceInfo{
			Path:         s.Path,
			Dir:          s.Dir,
			Name:         s.Name,
			Handler:      s.Handler,
			NamedByUser:  s.namedByUser,
			External:     s.external,
			Parts:        s.AsLog().Parts(),
			SeveralHosts: s.AsLog().HasSeveralHosts(),
		})
	}
	return infos
}

func newJobList(jobs []Job, notes []string) jobList {
	list := jobList{Notes: notes}
	for _, j := range jobs {
		list.Jobs = append(list.Jobs, portableJob{Job: j, LatestEnd: j.latestEnd, StartApp: j.app})
	}
	return list
}

func (a *answerer) sendHints(ctx context.Context, s Source) error {
	hints, err := a.Hints.Hints()
	if err != nil {
		return err
	}
	search := hintSearch{Hints: hints, progress: func(_, _ int64) { a.pace() }, add: func(line []byte) error {
		if !hints.Learn(line) {
			return nil
		}
		return a.send(Result{Line: line})
	}}
	return search.run(ctx, s.AsLog())
}

// request validates the arguments, and returns their Request.
func (a *answerer) request(ctx context.Context, s Source) (req Request, err error) {
	req = Request{
		Job:            a.Job,
		Last:           a.Last,
		ContextRecords: a.ContextRecords,
		Throttled:      a.Throttled,
		Committed:      a.Committed,
		From:           a.From,
		SkipTo:         a.SkipTo,
		UntilJobEnd:    a.UntilJobEnd && a.Follow,
		ref:            Ref{Time: a.AroundTime, Run: a.Filter.Run, Seq: a.AroundSeq},
		useEstimate:    a.UseEstimate,
		skipValidation: a.SkipValidation,
		trailersOnly:   a.TrailersOnly,
	}
	if a.ContextRecords < 0 || a.ContextRecords > maxRemoteContext {
		return req, fmt.Errorf("the context must be from 0 to %d records", maxRemoteContext)
	}
	req.Prefilter, err = a.Prefilter.Filter()
	if err != nil {
		return req, err
	}
	req.Filter, err = a.Filter.Filter()
	if err != nil {
		return req, err
	}
	req.Filter, err = s.AsLog().AttachJobResolver(ctx, req.Filter)
	return req, err
}

func (a *answerer) sendRecords(ctx context.Context, s Source) (skippedLines, error) {
	req, err := a.request(ctx, s)
	if err != nil {
		return skippedLines{}, err
	}
	req.Progress = a.newProgressFunc()
	var skipped skipCounts
	out := resultSink{skipped: &skipped, show: a.newShowFunc(req.Filter.Derived)}
	if a.Follow {
		out.wait = a.newWaitFunc(ctx)
	}
	err = s.walk(ctx, req, out)
	return skippedLines{skipped.invalid, skipped.tooLong}, err
}

func (a *answerer) newWaitFunc(ctx context.Context) func(time.Duration) error {
	var polled time.Duration
	return func(d time.Duration) error {
		if err := a.out.Send(framePause, binary.BigEndian.AppendUint64(nil, uint64(polled))); err != nil {
			return err
		}
		err := a.out.Pause(ctx, d)
		polled = time.Since(a.began)
		return err
	}
}

func (a *answerer) newProgressFunc() func(done, total int64) {
	sent := time.Now()
	return func(done, total int64) {
		a.pace()
		if a.Follow || time.Since(sent) < progressEvery {
			return
		}
		sent = time.Now()
		payload := binary.BigEndian.AppendUint64(nil, uint64(done))
		_ = a.out.Send(frameProgress, binary.BigEndian.AppendUint64(payload, uint64(total))) // a disconnect cancels the call
	}
}

// newShowFunc returns a function that sends results. If the reader needs only a record's run and seq, it sends the trailer.
func (a *answerer) newShowFunc(derived *filter.DerivedFields) func(Result) error {
	var trailer jsonline.TrailerScanner
	var extended []byte
	return func(f Result) error {
		switch {
		case f.Line == nil:
		case a.TrailersOnly || f.FailsPrefilter:
			if trailer.Scan(f.Line) {
				f.Line = f.Line[trailer.Start:]
			}
		case derived != nil: // the reader derives the fields again, but the notes on them come from here
			extended = derived.Append(extended[:0], f.Line)
		}
		return a.send(f)
	}
}

func (a *answerer) send(f Result) error {
	switch {
	case f.Informational:
		return a.out.Send(frameInfo, []byte(f.Notice))
	case f.Notice != "":
		return a.out.Send(frameNote, []byte(f.Notice))
	}
	a.payload = appendRecordFrame(a.payload[:0], f)
	return a.out.Send(frameRecord, a.payload)
}
