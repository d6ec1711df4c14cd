package publisher

import (
	"log/slog"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/stuck"
	"github.com/logbraid/logbraid/pkg/record"
)

// stuckTasks belongs to the process, as its tasks do: several publishers give one warning.
var stuckTasks stuck.Detector

// watchStuck warns of this process's old tasks until Close, unless a relay does.
func (p *Publisher) watchStuck() {
	if p.cfg.StuckAfter == 0 || p.cfg.wrapper {
		return
	}
	go func() {
		for tick := time.Tick(stuck.CheckEvery); ; {
			select {
			case <-p.closing:
				return
			case <-tick:
				p.checkStuck()
			}
		}
	}()
}

func (p *Publisher) checkStuck() {
	table, relayed := openTasks()
	if relayed && relayWarnsFromEnv() {
		return
	}
	for _, fields := range stuckTasks.Check(map[int]task.Table{os.Getpid(): table}, p.cfg.StuckAfter, time.Now()) {
		p.current().warnStuck(fields)
	}
}

func relayWarnsFromEnv() bool { return stuck.RelayLimit(os.Getenv(relayVariable)) > 0 }

// warnStuck logs whatever the levels are, since the user has asked for this warning.
func (p *Publisher) warnStuck(fields []slog.Attr) {
	line := encode.GetLine()
	line.Start(time.Now(), record.Warn, wire.OwnLogger, wire.MsgTaskStuck)
	line.Prefix(p.fields)
	if p.cfg.ReplaceAttr != nil {
		line = replacer(p.cfg.ReplaceAttr).record(line)
	}
	line.Attrs(fields) // ReplaceAttr saw them when the task began
	p.store(record.Warn, line.Finish(p.maxLine), relayed)
	line.Free()
}
