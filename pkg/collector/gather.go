package collector

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/worker/gather"
	"github.com/logbraid/logbraid/pkg/record"
)

// Workers that log steadily gather their records, which saves messages and commits. To keep the log in time order, the writer
// calls them all before it commits anything, and merges their answers by time. That also keeps them in step: the first whose wait
// is over has the others called.

const (
	// Messages that follow a call closely are committed without another. The more workers a call wakes, the longer that lasts.
	minCallGap         = 5 * time.Millisecond
	callGapPerGatherer = 600 * time.Microsecond

	suspectDeathAfter = 3 * time.Millisecond  // without an answer; a dead worker's buffer then answers for it
	callTimeout       = 20 * time.Millisecond // a worker that takes longer is not called again until its next batch

	// No offer is accepted for this long after a timeout has delayed a batch that was in a hurry. Otherwise one worker that is
	// short of CPU time would slow down each Flush of the others.
	gatherPause = 2 * time.Second

	maxMergedBytes = 1 << 20 // a larger group is part of a flood, and neither waits nor is merged
)

// gatherers are the workers that the writer calls. The writer's goroutine owns them.
type gatherers struct {
	setup    gather.Setup            // the facts that do not change
	drainNow func()                  // see options.DrainNow
	calls    map[string]source.Reply // by run, the acknowledgement whose repetition calls it
	calledAt time.Time               // when the last call ended
	pausedAt time.Time               // see gatherPause
}

func (p *resolvedConfig) newGatherers(r *router) gatherers {
	policy := p.syncPolicy.For(filesystem.OS{}, p.dir)
	setup := gather.Setup{
		NoLocalMaster:   p.options().DrainNow == nil,
		SyncsOften:      policy == logdir.SyncAlways || policy.Interval() < time.Second,
		HasOtherHandler: r.handlersByLevel[record.Info]&^r.files != 0,
	}
	return gatherers{setup: setup, drainNow: p.options().DrainNow, calls: map[string]source.Reply{}}
}

// acknowledge prepares the acknowledgement of a batch, and accepts its offer to gather if that is allowed. The next call repeats
// the acknowledgement, so the writer must forget it unless the group is committed.
func (w *writer) acknowledge(g *commitGroup, m *source.Message, b wire.Batch, a wire.Ack) {
	if m.Reply == "" {
		return
	}
	setup := w.gatherers.setup
	setup.WaitsAnyway = b.Waits
	setup.HasSlowWorker = time.Since(w.gatherers.pausedAt) < gatherPause
	a.Calls = b.Gathers && setup.IsAllowed()
	g.addReply(m, a)
	if a.Calls {
		w.gatherers.calls[b.Run] = g.replies[len(g.replies)-1]
	} else {
		delete(w.gatherers.calls, b.Run)
	}
}

// A callRound is what a group still waits for.
type callRound struct {
	awaited   map[string]source.Reply // the gatherers of which the group has no message
	size      int                     // of the group, in bytes
	isHurried bool                    // the group has a message whose sender waits for the reply, and does not gather
}

func (c *callRound) add(messages []source.Message) {
	for _, m := range messages {
		b, _ := wire.ParseBatch(m.Header) // an invalid one is rejected later
		delete(c.awaited, b.Run)
		c.size += len(m.Data) + m.DecodedSize
		c.isHurried = c.isHurried || m.Reply != "" && !b.Gathers
	}
}

func (c *callRound) isFlood() bool { return c.size >= maxMergedBytes }

// callGatherers adds the records that workers have gathered to the group, and decides whether the group is merged by time.
func (w *writer) callGatherers(g *commitGroup) {
	all := &w.gatherers
	isRequested := w.callDue.Swap(false)
	g.merges = len(all.calls) > 0 && (isRequested || len(g.messages) > 0)
	if !g.merges {
		return
	}
	round := callRound{awaited: maps.Clone(all.calls)}
	round.add(g.messages)
	gap := minCallGap + time.Duration(len(all.calls))*callGapPerGatherer
	isDue := isRequested || time.Since(all.calledAt) >= gap
	if isDue && !round.isFlood() {
		w.source.OnCommit(nil, slices.Collect(maps.Values(round.awaited)))
		w.awaitAnswers(g, &round)
		all.calledAt = time.Now() // after the wait, so that a slow worker cannot delay every commit
	}
	g.merges = !round.isFlood()
}

// awaitAnswers adds the messages that arrive to the group, until each called worker has answered or callTimeout is over.
func (w *writer) awaitAnswers(g *commitGroup, round *callRound) {
	defer time.AfterFunc(suspectDeathAfter, w.gatherers.drainNow).Stop()
	timeout := time.NewTimer(callTimeout)
	defer timeout.Stop()
	for len(round.awaited) > 0 && !round.isFlood() {
		select {
		case <-w.queue.Ready:
			taken := len(g.messages)
			g.messages = w.queue.Take(g.messages, maxMergedBytes)
			round.add(g.messages[taken:])
		case <-timeout.C:
			for run := range round.awaited {
				delete(w.gatherers.calls, run)
			}
			if round.isHurried {
				w.gatherers.pausedAt = time.Now()
			}
			return
		}
	}
}

// A heldLine waits for the other lines of its group.
type heldLine struct {
	time, line []byte
	from       *runState
}

func (g *commitGroup) hold(lines []byte, from *runState) {
	for line := range bytes.Lines(lines) {
		g.heldLines = append(g.heldLines, heldLine{line[len(jsonline.HeadOpen):][:jsonline.TimeLen], line, from})
	}
}

// routeByTime routes the held lines in time order. The order of a run is kept whatever its times are.
func (w *writer) routeByTime(g *commitGroup) error {
	latest := map[*runState][]byte{}
	for i, h := range g.heldLines {
		if bytes.Compare(h.time, latest[h.from]) > 0 {
			latest[h.from] = h.time
		}
		g.heldLines[i].time = latest[h.from]
	}
	slices.SortStableFunc(g.heldLines, func(a, b heldLine) int { return bytes.Compare(a.time, b.time) })
	for _, h := range g.heldLines {
		if err := w.router.route(g, h.line, 1, h.from); err != nil {
			return err
		}
	}
	return nil
}
