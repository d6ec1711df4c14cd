package collector

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	msgHandlerFailed   = "log handler failed"
	msgHandlerPanicked = "log handler panicked"
	msgFormatterFailed = "log formatter failed; writing text instead"
	msgFailedAgain     = "log handler failed again"
)

// A failureReporter reports the failures of the caller's code in one handler, which is a UserHandler or has a custom
// formatter. The first failure of each kind is reported at once, and later ones as a count. It is safe for concurrent
// use.
//
// The count is reported at most every logThrottleInterval, and at Close. A panic that follows a successful call is
// reported like the first, also at most once in that interval.
type failureReporter struct {
	handler  string
	reporter *reporter
	redactor redact.Func

	mu         sync.Mutex
	seen       []string // the messages that were reported
	reportedAt time.Time
	unreported int // records
	lastErr    error
	panickedAt time.Time // of the last panic that was reported as one
	recovered  bool      // a call has succeeded since then
}

// succeeded notes a call without a failure. A later panic is then a new incident, and is logged as an error again.
func (f *failureReporter) succeeded() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.recovered = true
}

// add notes that the caller's code has failed on lines.
func (f *failureReporter) add(msg string, lines Lines, err error) {
	records := 0
	for line := range lines.All() {
		// Handlers get these reports too. A rate limit would not stop a slow handler from failing on them forever.
		if !isFailureReport(line) {
			records++
		}
	}
	if records == 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Contains(f.seen, msg) {
		f.seen = append(f.seen, msg)
		f.reportLocked(msg, records, err)
		return
	}
	if msg == msgHandlerPanicked && f.recovered && time.Since(f.panickedAt) >= logThrottleInterval {
		f.reportLocked(msg, records, err)
		return
	}
	f.unreported += records
	f.lastErr = err
	if time.Since(f.reportedAt) >= logThrottleInterval {
		f.flushLocked()
	}
}

// flush reports the count that the rate limit has held back.
func (f *failureReporter) flush() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.flushLocked()
}

func (f *failureReporter) flushLocked() {
	if f.unreported > 0 {
		f.reportLocked(msgFailedAgain, f.unreported, f.lastErr)
		f.unreported = 0
	}
}

func (f *failureReporter) reportLocked(msg string, records int, err error) {
	f.reportedAt = time.Now()
	err = f.redact(err)
	if msg == msgHandlerPanicked {
		f.panickedAt, f.recovered = f.reportedAt, false
		f.reporter.queueRecord(record.Error, msg, "handler", f.handler, "records", records, "error", err) // only this has the stack
		msg = msgHandlerFailed
	} else {
		f.reporter.queue(newCollectorRecord(record.Warn, msg,
			"logbraid_handler", f.handler, "logbraid_records", records, "error", err).shownIf(f.reporter.shows(slog.LevelError)))
	}
	f.reporter.log.Error(msg, "records", records, "error", err, "about", f.handler)
}

// redact calls the caller's ReplaceAttr, whose panic must not stop the writer.
func (f *failureReporter) redact(err error) error {
	text := "(redacted)"
	_ = catchPanic(nil, func() error {
		if isPanic(err) {
			err = errors.New(f.redactor.MessageText(err.Error()))
		}
		text = f.redactor.ErrorText(err)
		return nil
	})
	return errors.New(text)
}

func isFailureReport(line []byte) bool {
	if !bytes.Contains(line, []byte(`"`+wire.OwnLogger+`"`)) { // saves parsing most lines
		return false
	}
	r, err := record.Parse(line)
	reports := []string{msgHandlerFailed, msgHandlerPanicked, msgFormatterFailed, msgFailedAgain}
	return err == nil && r.App == ownApp && slices.Contains(reports, r.Msg)
}

// A panicError describes a panic of the caller's code.
type panicError string

func (e panicError) Error() string { return string(e) }

// isPanic does not unwrap err: that would call the caller's code, which may panic, as on a nil pointer.
func isPanic(err error) bool {
	_, ok := err.(panicError)
	return ok
}

// catchPanic turns a panic of the caller's code into an error.
func catchPanic(redactor redact.Func, call func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = panicError(fmt.Sprintf("%s\n%s", redactor.PanicText(p), debug.Stack()))
		}
	}()
	return call()
}
