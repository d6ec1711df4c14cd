package publisher

import (
	"bytes"
	"log/slog"
	"math"
	"os"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/bridge"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
)

// maxQueuedAnswers is how many answers may wait for the sender. With partitions, every collector asks at once.
const maxQueuedAnswers = 256

// taskAnswers holds what a publisher needs to answer "logbraid tasks".
type taskAnswers struct {
	source atomic.Pointer[func() map[int]task.Table] // set by a relay: the tasks of its processes, by pid
	queue  chan *wire.TaskAnswer
}

// ownsTasks reports whether r speaks for this process's tasks: it is the process's publisher, or none has a server.
func (r *run) ownsTasks() bool {
	if r.IsWrapper {
		return false
	}
	current := processHandle.run.Load()
	return current == nil || current == r || current.closed.Load() || current.console != nil
}

// queueTaskAnswer runs outside the sender, which must not wait for a relay's files or locks.
//
// A process answers for itself even under a relay, and the collector drops the duplicates. A relay that has logged nothing
// is unknown to the collector, which would not miss its answer.
func (r *run) queueTaskAnswer(q wire.TaskQuery) {
	a := &wire.TaskAnswer{ID: q.ID}
	now := time.Now()
	tables := map[int]task.Table{}
	if watched := r.sendLoop.taskAnswers.source.Load(); watched != nil {
		a.FromRelay = true
		tables = (*watched)()
	} else if r.ownsTasks() {
		tables[os.Getpid()], _ = currentTasks()
	}
	for pid, table := range tables {
		a.UnlistedCount += table.OverflowCount
		for _, t := range table.Open {
			age, _ := t.Age(now)
			a.Tasks = append(a.Tasks, wire.Task{PID: pid, Started: t.Start.UTC(), Age: float64(age.Microseconds()) / 1e6, Fields: t.Fields})
		}
	}
	wire.SortTasks(a.Tasks)
	listed := min(len(a.Tasks), q.Limit, wire.MaxTasks)
	a.UnlistedCount += len(a.Tasks) - listed
	a.Tasks = a.Tasks[:listed]
	for i, t := range a.Tasks {
		a.Tasks[i].Fields = renameReservedKeys(t.Fields)
	}
	select {
	case r.sendLoop.taskAnswers.queue <- a:
	default: // the sender is stalled, and the collector reports this run as unanswered
	}
}

// renameReservedKeys renames reserved keys, such as worker to fields.worker. The Python module leaves that to the relay.
func renameReservedKeys(fields []byte) []byte {
	line := encode.GetLine()
	defer line.Free()
	line.Start(time.Unix(0, 0), record.Info, "", "")
	for key, value := range jsonline.Fields(fields) {
		line.Raw(string(jsonline.Unescape(key)), value)
	}
	return bytes.Clone(fieldsObject(line.Finish(math.MaxInt)))
}

// sendTaskAnswers runs in the sender, between two batches.
func (r *run) sendTaskAnswers() {
	for range len(r.sendLoop.taskAnswers.queue) {
		r.sendLoop.sender.SendTaskAnswer(r.id.Run, *<-r.sendLoop.taskAnswers.queue)
	}
}

// stuckDetector belongs to the process, as its tasks do: several publishers give one warning.
var stuckDetector bridge.StuckDetector

// watchStuck warns of this process's old tasks until Close, unless a relay does.
func (r *run) watchStuck() {
	if r.cfg.StuckAfter == 0 || r.IsWrapper {
		return
	}
	go func() {
		for tick := time.Tick(bridge.StuckCheckInterval); ; {
			select {
			case <-r.closing:
				return
			case <-tick:
				r.checkStuck()
			}
		}
	}()
}

func (r *run) checkStuck() {
	table, relayed := currentTasks()
	if relayed && relayWarnsOfStuckFromEnv() {
		return
	}
	for _, fields := range stuckDetector.Check(map[int]task.Table{os.Getpid(): table}, r.cfg.StuckAfter, time.Now()) {
		r.warnStuck(fields)
	}
}

func relayWarnsOfStuckFromEnv() bool { return bridge.ReadRelayStuckAfter(origin.RelayDirFromEnv()) > 0 }

// warnStuck logs whatever the levels are, since the user has asked for this warning.
func (r *run) warnStuck(fields []slog.Attr) {
	line := encode.GetLine()
	line.Start(time.Now(), record.Warn, wire.OwnLogger, wire.MsgTaskStuck)
	line.AddPrefix(r.encodedFields)
	r.logOwnRecord(line, ending.WithHost(ending.LocalHost(), fields...), originOther)
}

// logOwnRecord logs a record of logbraid's own whatever the levels are, and frees it. fields are those of tasks, if any.
func (r *run) logOwnRecord(line *encode.Line, fields []slog.Attr, from recordOrigin) {
	if r.cfg.ReplaceAttr != nil {
		line = redact.Func(r.cfg.ReplaceAttr).ApplyToRecord(line)
	}
	line.Attrs(fields) // ReplaceAttr saw them when the task began
	r.bufferRecord(line.Level(), line.Finish(r.maxLineLen), from)
	line.Free()
}
