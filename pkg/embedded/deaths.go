package embedded

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// exitWait is how long the record of a death waits for Exited to tell how the process ended: not every worker
	// has a supervisor that does.
	exitWait = time.Second

	// remember is how long a run is known whose publisher was closed, for an Exited that comes late.
	remember = 10 * time.Second

	// reportTimeout is how long the record of a death may take to arrive. It is in a buffer file by then, so one that
	// takes longer is not lost.
	reportTimeout = 2 * time.Second

	// smallBuffer is enough for the one record of a publisher that lives for it.
	smallBuffer = 256 << 10
)

// Exited tells that a worker's process has ended and how; st is what exec.Cmd
// has after Wait. The supervisor of a worker calls it, so that the log can say
// what the worker no longer could: a process that was killed, that failed, or
// that ended without closing its publisher gets a record of the master, under the
// worker's name. A process that ended well gets none. Exited does not wait.
func (m *Master) Exited(name string, st *os.ProcessState) {
	if st == nil {
		return
	}
	m.leftovers.mu.Lock()
	m.leftovers.exits = append(m.leftovers.exits, worker{name: name, pid: st.Pid(), exit: st, seen: time.Now()})
	m.leftovers.mu.Unlock()
	m.leftovers.scanNow()
}

// report writes the records of deaths of which all is known, or all that will be. The last call waits for nothing.
func (l *leftovers) report(last bool) {
	keep := l.workers[:0]
	for _, w := range l.workers {
		since := time.Since(w.seen)
		gone := w.drained || since > scanAtMost // its buffer file
		switch {
		case w.exit != nil && (gone || last):
			if w.unclosed || !w.exit.Success() {
				l.write(w)
			}
			continue
		case w.unclosed && (last || since > exitWait):
			l.write(w)
			w.unclosed = false // if Exited comes later all the same, there is another record that says how
		case gone && since > remember:
			continue
		}
		keep = append(keep, w)
	}
	clear(l.workers[len(keep):])
	l.workers = keep
}

// write puts the record into the log, through the worker's own publisher in this process if it has one, so that it stands
// behind what the worker said last.
func (l *leftovers) write(w worker) {
	p, err := l.m.openPublisher(w.name), error(nil)
	if p != nil {
		if w.run == "" { // it published nothing by itself: what it printed is in the run of this publisher
			w.run = p.Identity().Run
		}
	} else if p, err = l.m.newPublisher(w.name, smallBuffer); err == nil {
		defer func() {
			ctx, cancel := context.WithTimeout(context.Background(), reportTimeout)
			defer cancel()
			var unacked *publisher.UnackedError
			if err := p.Close(ctx); err != nil && !(errors.As(err, &unacked) && unacked.Kept != "") {
				l.m.cfg.Diagnostics.Error("log the death of a worker", "worker", w.name, "error", err)
			}
		}()
	}
	if err != nil {
		l.m.cfg.Diagnostics.Error("log the death of a worker", "worker", w.name, "error", err)
		return
	}
	level, msg, fields := w.death()
	p.Logger(ownLogger).Log(level, msg, fields...)
}

// ownLogger is the logger of records that the master writes for a worker.
const ownLogger = "logbraid"

// death is the record that says how a worker ended. Its own run is not the dead one: that is over, and its seqs are its own.
func (w worker) death() (record.Level, string, []slog.Attr) {
	fields, _ := encode.ParseFields(w.fields) // the worker has checked them
	fields = append(fields, slog.Int("pid", w.pid))
	if w.run != "" {
		fields = append(fields, slog.String("dead_run", w.run))
	}
	if w.drained {
		fields = append(fields, slog.Uint64("last_seq", w.last), slog.Uint64("recovered", w.recovered))
	}
	if w.exit == nil {
		return record.Error, "worker died", fields
	}
	sig, signaled := signalOf(w.exit)
	if signaled {
		fields = append(fields, slog.String("signal", sig.name))
	} else {
		fields = append(fields, slog.Int("exit_status", w.exit.ExitCode()))
	}
	switch {
	case signaled && sig.polite: // it was asked to end; that it did is no alarm
		return record.Warn, "worker ended by signal", fields
	case signaled:
		return record.Fatal, "worker killed", fields
	case !w.exit.Success():
		return record.Error, "worker failed", fields
	}
	return record.Warn, "worker ended without closing its publisher", fields
}
