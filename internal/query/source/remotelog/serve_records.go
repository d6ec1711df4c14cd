package remotelog

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/hintsearch"
	"github.com/logbraid/logbraid/internal/query/jobs"
	"github.com/logbraid/logbraid/internal/query/source"
)

// progressEvery is the least time between two progress frames.
const progressEvery = 250 * time.Millisecond

func (a *answerer) sendHints(ctx context.Context, args hintsArguments) (any, error) {
	hints, err := args.Hints.Hints()
	if err != nil {
		return nil, err
	}
	search := hintsearch.Search{Hints: hints, Progress: func(_, _ int64) { a.pace() }, OnRecord: func(line []byte) error {
		if !hints.Learn(line) {
			return nil
		}
		return a.send(source.Result{Line: line})
	}}
	return nil, search.Run(ctx, []source.Source{a.source})
}

func (a *answerer) sendRecords(ctx context.Context, args recordsArguments) (source.SkipCounts, error) {
	if args.Origin == nil {
		return a.search(ctx, args, a.send)
	}
	// The notes on the filter count what the whole search has met, which no position holds. A second search recovers them.
	skipped, err := a.search(ctx, args, onlyIfOnFilter(false, a.send))
	if err != nil {
		return skipped, err
	}
	again := args
	again.resumeArguments = resumeArguments{Resume: args.Origin}
	_, err = a.search(ctx, again, onlyIfOnFilter(true, a.send))
	return skipped, err
}

func onlyIfOnFilter(want bool, send func(source.Result) error) func(source.Result) error {
	return func(f source.Result) error {
		if f.OnFilter != want {
			return nil
		}
		return send(f)
	}
}

func (a *answerer) search(
	ctx context.Context, args recordsArguments, send func(source.Result) error,
) (skipped source.SkipCounts, err error) {
	req, err := args.request()
	if err != nil {
		return skipped, err
	}
	req.Filter, err = jobs.AttachResolver(ctx, []source.Source{a.source}, req.Filter)
	if err != nil {
		return skipped, err
	}
	req.Progress = a.newProgressFunc(args.Follow)
	out := source.Sink{Skipped: &skipped, Show: newShowFunc(req, send)}
	if args.Follow {
		out.Wait = a.newWaitFunc(ctx)
	}
	out.Mark = func(p source.Position) error { return a.out.Send(framePosition, p) }
	err = a.source.Read(ctx, req, out)
	return skipped, err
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

func (a *answerer) newProgressFunc(follow bool) func(done, total int64) {
	sent := time.Now()
	return func(done, total int64) {
		a.pace()
		if follow || time.Since(sent) < progressEvery {
			return
		}
		sent = time.Now()
		payload := binary.BigEndian.AppendUint64(nil, uint64(done))
		_ = a.out.Send(frameProgress, binary.BigEndian.AppendUint64(payload, uint64(total))) // a disconnect cancels the call
	}
}

// newShowFunc returns a function that sends results. Of a record it sends what the reader needs: the trailer, some fields or all.
func newShowFunc(req source.Request, send func(source.Result) error) func(source.Result) error {
	derived := req.Filter.Derived
	var trailer jsonline.TrailerScanner
	projector := jsonline.NewProjector(req.OnlyFields...)
	var extended []byte
	return func(f source.Result) error {
		switch {
		case f.Line == nil:
		case req.TrailersOnly || f.FailsPrefilter:
			if trailer.Scan(f.Line) {
				f.Line = f.Line[trailer.Start:]
			}
		case derived != nil: // the reader derives the fields again, but the notes on them come from here
			extended = derived.Append(extended[:0], f.Line)
		case len(req.OnlyFields) > 0:
			f.Line = projector.Project(f.Line, logsEndings)
		}
		return send(f)
	}
}

func logsEndings(logger []byte) bool { return wire.IsOutcomeLogger(string(logger)) }

func (a *answerer) send(f source.Result) error {
	switch {
	case f.OnFilter:
		return a.out.Send(frameFilterNote, []byte(f.Notice))
	case f.Informational:
		return a.out.Send(frameInfo, []byte(f.Notice))
	case f.Notice != "":
		return a.out.Send(frameNote, []byte(f.Notice))
	}
	a.payload = appendRecordFrame(a.payload[:0], f)
	return a.out.Send(frameRecord, a.payload)
}
