package collector

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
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

// acknowledge prepares the acknowledgement of a batch, and accepts its offer to gather.
func (w *writer) acknowledge(g *commitGroup, m *source.Message, b wire.Batch, a wire.Ack) {
	a.Calls = b.Gathers && m.Reply != "" && w.drainNow != nil && time.Since(w.gatherPausedAt) >= gatherPause
	g.addReply(m, a)
	delete(w.gatherers, b.Run)
	if a.Calls {
		w.gatherers[b.Run] = g.replies[len(g.replies)-1]
	}
}

// callGatherers adds the records that workers have gathered to the group.
func (w *writer) callGatherers(g *commitGroup) {
	isDue := w.callDue.Swap(false)
	g.merges = len(w.gatherers) > 0 && (isDue || len(g.messages) > 0)
	if !g.merges {
		return
	}
	awaited, size := maps.Clone(w.gatherers), 0
	isHurried := false
	note := func(messages []source.Message) {
		for _, m := range messages {
			b, _ := wire.ParseBatch(m.Header)
			delete(awaited, b.Run)
			size += len(m.Data) + m.DecodedSize
			isHurried = isHurried || m.Reply != "" && !b.Gathers
		}
		g.merges = size < maxMergedBytes
	}
	note(g.messages)
	if !g.merges || !isDue && time.Since(w.calledAt) < minCallGap+time.Duration(len(w.gatherers))*callGapPerGatherer {
		return
	}
	defer func() { w.calledAt = time.Now() }() // so that a slow worker cannot delay every commit
	w.source.OnCommit(nil, slices.Collect(maps.Values(awaited)))
	defer time.AfterFunc(suspectDeathAfter, w.drainNow).Stop()
	timeout := time.NewTimer(callTimeout)
	defer timeout.Stop()
	for len(awaited) > 0 && g.merges {
		select {
		case <-w.queue.Ready:
			taken := len(g.messages)
			g.messages = w.queue.Take(g.messages, maxMergedBytes)
			note(g.messages[taken:])
		case <-timeout.C:
			for run := range awaited {
				delete(w.gatherers, run)
			}
			if isHurried {
				w.gatherPausedAt = time.Now()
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
