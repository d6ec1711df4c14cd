package collector

import (
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/logdir"
)

// A group is the content of one commit: the queued messages, up to maxGroup. Under load that is many batches; when idle, one.
type group struct {
	messages []source.Message // kept until the commit has succeeded: it may fail
	notes    []note           // likewise
	runs     []*run           // whose progress changes, each once
	changes  []logdir.RunState
	answers  []source.Reply // sent once the commit has succeeded
	waits    []wait         // of each batch that is written
	parts    []part         // of each handler
	rejected int            // bytes of rejected messages that are kept

	evicted   []*run           // leave the table
	incidents []Finding        // the first of table.pending
	history   *verdict.History // nil: unchanged
	repaired  bool             // earlier damage leaves the history
	earlier   []Finding        // those of its incidents that happened before this start
	forgotten []string         // runs whose rolled back records are settled
	settles   bool             // findings are accepted, or expire
}

// A part is what a group holds for one handler. A file's lines are in logdir's buffers already; what others get waits here for the commit.
type part struct {
	data    []byte
	records int
	skipped int // records skipped after those in data
	bytes   int // in a file
}

// reset empties the group, and keeps its capacity for the next one.
func (g *group) reset() {
	clear(g.messages)
	clear(g.notes)
	clear(g.runs)
	clear(g.answers)
	clear(g.parts)
	g.messages, g.notes, g.runs, g.changes, g.answers, g.waits = g.messages[:0], g.notes[:0], g.runs[:0], g.changes[:0], g.answers[:0], g.waits[:0]
	g.rejected, g.evicted, g.incidents, g.history = 0, nil, nil, nil
	g.earlier, g.forgotten, g.settles = nil, nil, false
}

// advance changes the run's progress with this group.
func (g *group) advance(r *run, next progress) {
	if r.now == r.done && next != r.now {
		g.runs = append(g.runs, r)
	}
	r.now = next
}

// answer prepares a reply to a message's sender, if it expects one.
func (g *group) answer(m *source.Message, a wire.Ack) {
	if m.Reply != "" {
		g.answers = append(g.answers, source.Reply{Subject: m.Reply, Data: wire.AppendAck(nil, a)})
	}
}

// commit returns the run states and the stream position that the group commits.
func (g *group) commit() logdir.Commit {
	for _, r := range g.runs {
		if !r.local {
			g.changes = append(g.changes, r.state())
		}
	}
	for _, r := range g.evicted {
		g.changes = append(g.changes, logdir.RunState{ID: r.id.Run, Run: logdir.Run{Gone: true}})
	}
	c := logdir.Commit{Runs: g.changes, History: g.history, Settled: g.forgotten}
	if last := len(g.messages) - 1; last >= 0 && g.messages[last].FromStream() {
		c.Position = &g.messages[last].Position
	}
	return c
}
