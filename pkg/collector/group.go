package collector

import (
	"slices"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/logdir"
)

// A commitGroup is the content of one commit: the queued messages, up to maxGroupBytes. Under load that is many batches; when idle, one.
type commitGroup struct {
	messages         []source.Message  // kept until the commit has succeeded: it may fail
	collectorRecords []collectorRecord // likewise
	runs             []*runState       // whose progress changes, each once
	runUpdates       []logdir.RunWithID
	replies          []source.Reply // sent once the commit has succeeded
	delaySamples     []delaySample  // of each batch that is written
	handlerBatches   []handlerBatch // of each handler
	tally            groupTally     // of its records
	rejectedBytes    int            // bytes of rejected messages that are kept

	noFile map[*runState]uint64 // how many of its records go to no file

	merges    bool       // its batches are merged by time
	heldLines []heldLine // the lines of those batches

	hasReceivedRecords bool // its messages hold new records, not only heartbeats and duplicates
	routingShown       bool // the record that is being routed is a collectorRecord that was shown

	incidents            []Finding        // the first of runTable.pendingIncidents
	runEnds              []source.RunEnd  // the first of runTable.pendingRunEnds
	history              *verdict.History // nil: unchanged
	clearsDamage         bool             // earlier damage leaves the history
	incidentsBeforeStart []Finding        // those of its incidents that happened before this start
	settledRollbacks     []string         // runs whose rolled back records are settled
	expiresFindings      bool             // some findings expire with this commit
}

// A handlerBatch is what a group holds for one handler. A file's lines are in logdir's buffers already; what others
// get waits here for the commit.
type handlerBatch struct {
	data        []byte
	recordCount int
	skipped     int // records skipped after those in data
	fileBytes   int // in a file
}

// reset empties the group, and keeps its capacity for the next one.
func (g *commitGroup) reset() {
	clear(g.messages)
	clear(g.collectorRecords)
	clear(g.runs)
	clear(g.replies)
	clear(g.noFile)
	g.heldLines = slices.Delete(g.heldLines, 0, len(g.heldLines))
	clear(g.handlerBatches)
	g.messages = g.messages[:0]
	g.collectorRecords = g.collectorRecords[:0]
	g.runs = g.runs[:0]
	g.runUpdates = g.runUpdates[:0]
	g.replies = g.replies[:0]
	g.delaySamples = g.delaySamples[:0]
	g.rejectedBytes = 0
	g.hasReceivedRecords = false
	g.incidents = nil
	g.history = nil
	g.incidentsBeforeStart = nil
	g.settledRollbacks = nil
	g.expiresFindings = false
	g.runEnds = nil
	g.tally = groupTally{batches: g.tally.batches[:0]}
}

// advance changes the run's progress with this group.
func (g *commitGroup) advance(r *runState, next progress) {
	if r.pending == r.committed && next != r.pending {
		g.runs = append(g.runs, r)
	}
	r.pending = next
}

// addReply prepares a reply to a message's sender, if it expects one.
func (g *commitGroup) addReply(m *source.Message, a wire.Ack) {
	if m.Reply != "" {
		g.replies = append(g.replies, source.Reply{Subject: m.Reply, Data: wire.AppendAck(nil, a)})
	}
}

// toCommit returns the run states and the stream position that the group commits.
func (g *commitGroup) toCommit() logdir.Commit {
	for _, r := range g.runs {
		if !r.isLocal {
			g.runUpdates = append(g.runUpdates, r.journalState())
		}
	}
	c := logdir.Commit{Runs: g.runUpdates, VerdictHistory: g.history, SettledRollbacks: g.settledRollbacks}
	if last := len(g.messages) - 1; last >= 0 && g.messages[last].FromStream() {
		c.Position = &g.messages[last].Position
	}
	return c
}
