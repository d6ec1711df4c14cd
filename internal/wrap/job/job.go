// Package job builds the records with which a job begins and ends. docs/reference/records.md lists their fields.
package job

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Job is one start of a program that opens or shares a log directory.
type Job struct {
	Args      []string // the program and its arguments
	Name      string   // if set, it is logged as the command instead of Args
	Dir       string   // the working directory
	PID       int
	StartedAt time.Time
}

// Current returns the job of this process, beginning now.
func Current() Job {
	dir, _ := os.Getwd() // the directory may have been deleted
	return Job{Args: os.Args, Dir: dir, PID: os.Getpid(), StartedAt: time.Now()}
}

type contextKey struct{}

// NewContext returns a context that carries j. A master started with it serves that job instead of its own process's.
func NewContext(ctx context.Context, j Job) context.Context {
	return context.WithValue(ctx, contextKey{}, j)
}

// FromContext returns the job set by [NewContext], or else [Current].
func FromContext(ctx context.Context) Job {
	if j, ok := ctx.Value(contextKey{}).(Job); ok {
		return j
	}
	return Current()
}

// InContext reports whether ctx carries a job set by [NewContext].
func InContext(ctx context.Context) bool { return ctx.Value(contextKey{}) != nil }

// StartFields returns the fields that describe what runs and where. Without allArgs the command is only the program and its
// script.
func (j Job) StartFields(app string, allArgs bool) []slog.Attr {
	host := machine.HostName()
	command := j.command(allArgs)
	fields := []slog.Attr{slog.String("command", command), slog.String("host", host), slog.String("cwd", j.Dir), slog.Int("pid", j.PID)}
	if app != "" {
		fields = append(fields, slog.String("of_app", app))
	}
	if label := j.label(); label != command {
		fields = append(fields, slog.String(wire.JobLabelKey, text.Clip(label, maxLabelLen)))
	}
	return fields
}

// A Record is a record about the job itself, without time and identity.
type Record = ending.Record

// EndRecord returns the record of the job's end. attrs holds what is known about it: exit_status, signal or error. The level is
// always info, because a failure gets a separate record. What is known depends on the entry point:
//
//   - A wrapper has exit_status, or signal and perhaps oom_kills, of the first command that failed. A failed start adds error.
//   - embedded.Main has exit_status, and error after a failure or panic, or signal if run has returned ctx.Err().
//   - Another Go master has error, if a deferred Close has seen a panic.
//   - A Go master that exits through logrus has exit_status, except after the package-level logrus.Exit.
//   - A Python script has error after an uncaught exception, and exit_status if os._exit got one other than 0.
func (j Job) EndRecord(at time.Time, attrs ...slog.Attr) Record {
	return Record{Level: record.Info, Msg: wire.MsgJobEnded, Fields: append(j.durationAttrs(at), attrs...)}
}

// DeathRecord returns the record for a job whose process exited without closing its log.
func (j Job) DeathRecord(attrs ...slog.Attr) Record {
	fields := append(j.durationAttrs(time.Now()), attrs...)
	return Record{Level: record.Error, Msg: wire.MsgJobDied, Fields: fields}.On(ending.LocalHost())
}

func (j Job) durationAttrs(end time.Time) []slog.Attr {
	return []slog.Attr{slog.Int64("duration_ms", end.Sub(j.StartedAt).Milliseconds())}
}
