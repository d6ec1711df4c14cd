// Package intake lets inputs within this module feed a publisher with encoded records, without making the encoder
// part of the public API. The standard library connects log and log/slog in the same way.
package intake

import (
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/pkg/record"
)

// An Intake is the inside of a publisher. It is for concurrent use.
type Intake interface {
	// Emit adds attrs and the constant fields to l, publishes it if its level passes, and frees it. It waits as a log
	// call does.
	Emit(l *encode.Line, attrs []slog.Attr)
	// Failed publishes the last record of the logger "stderr" that the levels have filtered, unless an error came after
	// it. A program that fails says why there, often without a level, as Go's log.Fatal does.
	Failed()
	// Throttle applies backpressure where the buffer is unlimited, so that it grows only while nothing is acknowledged.
	// One goroutine calls it, after each piece of input.
	Throttle()
	// MaxRecord is the size in bytes beyond which a record is cut.
	MaxRecord() int
	// CloseTimeout is how long Close waits without an acknowledgement.
	CloseTimeout() time.Duration
	// GaveUp reports whether Close has stopped waiting for the collector, even if no record was left.
	GaveUp() bool
	// BufferPath is the buffer file, or "".
	BufferPath() string
	// WatchLevels calls watch with the levels that are set, now and at each remote change, one call at a time. A note
	// that is not empty goes into the answer to "collector level".
	WatchLevels(watch func(levels map[string]record.Level) (note string))
}

// Of returns the intake of a *publisher.Publisher. That package sets it.
var Of func(publisher any) Intake

// Tasks is what a relay needs of its publisher to report the tasks of other processes. It is for concurrent use.
type Tasks interface {
	// AnswerWith sets the source of the answers to "logbraid tasks". open returns tables by pid; any goroutine may call it.
	AnswerWith(open func() map[int]task.Table)
	// StuckAfter is the publisher's setting.
	StuckAfter() time.Duration
	// WarnStuck logs one result of a stuck.Detector. It waits as a log call does.
	WarnStuck(fields []slog.Attr)
}

// TasksOf returns the Tasks of a *publisher.Publisher. That package sets it.
var TasksOf func(publisher any) Tasks

// ForWrapper marks a *publisher.Config as that of a wrapper, whose command must not wait for a server that does not
// answer. That package sets it.
var ForWrapper func(config any)
