package collector

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"log/slog"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/pkg/record"
)

// A UserHandler passes records to your own function, for example to feed a database or an alert. Put it in
// [Config.Extra]. [ToSlog] and [ToLogrus] make one from an slog handler or a logrus hook.
//
//	counter := collector.UserHandler{
//		Name: "counter",
//		Handle: func(lines collector.Lines) error {
//			for line := range lines.All() {
//				rec, err := record.Parse(line)
//				...
//			}
//			return nil
//		},
//	}
//
// A handler cannot delay or damage the log files. In return, it may miss records: if it falls behind, if a call fails,
// or if the process is killed. If you need every record, read the log with package consumer.
//
// Do not log from Handle. It would receive its own record, and never finish. Return an error instead, or exclude its
// logger with Filter. The manual has the other [rules for handlers].
//
// [rules for handlers]: https://github.com/logbraid/logbraid/blob/main/docs/reference/handlers.md#handlers-in-go
type UserHandler struct {
	// Name identifies the handler in Stats and in diagnostics. It must be unique.
	Name string
	// Filter selects the records. To select by field, use FilterExpr. Loggers: []string{"!logbraid"} omits logbraid's
	// own records, even "worker failed".
	Filter record.Filter
	// Handle receives the records that pass the filter, once they are in the files. A single goroutine calls it, with
	// the records in the order of the log. One collector passes each record at most once. The records are valid only
	// during the call, so copy what you keep.
	//
	// If Handle returns an error or panics, its records are not retried. The log and Config.Diagnostics get the first
	// error as "log handler failed", and the first panic with its stack trace. Later failures are reported as a count.
	Handle func(records Lines) error

	// Queue is how many bytes of records may wait for the handler; 0 means 32 MiB. Beyond that, records are skipped and
	// counted in [HandlerStats].Skipped. The log and Config.Diagnostics get a warning at the first skip, and the count
	// when the collector closes.
	//
	// [Collector.Close] waits for the queue to empty, until its context ends. Its error and Skipped count the remaining
	// records, including those of a call that has not returned. Handle still gets them if the process lives long
	// enough.
	Queue int
	// MaxRecords limits the records of one call; 0 means no limit. A master's Close waits only as long as calls return
	// within its CloseTimeout, so set it to 1 if Handle spends its time per record, and not per call.
	MaxRecords int

	// FilterExpr is an expression as for "logbraid logs --filter", such as "tenant=acme and level>=warn". A record must pass
	// it as well as Filter; "" passes all. It cannot use ~ or !~, or compare time or logbraid_job.
	FilterExpr string

	// Close, if not nil, is called after the last call of Handle, from the same goroutine. Use it to flush a handler that
	// buffers. [Collector.Close] waits for it until its context ends, and returns its error or panic.
	//
	// Each collector calls it once; one that fails to start may do so too. It is not called if the process exits without
	// closing the collector, or if a master has none.
	Close func() error

	refusal string // why ToSlog or ToLogrus cannot use its argument; fails the start
}

// Lines are records, each a JSON line that ends in a newline.
type Lines []byte

// All yields each record without its newline. Use [record.Parse] to get a typed record.
func (l Lines) All() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := []byte(l); len(rest) > 0; {
			line, after, _ := bytes.Cut(rest, newline)
			if !yield(slices.Clip(line)) {
				return
			}
			rest = after
		}
	}
}

var newline = []byte{'\n'}

// userQueueLimit is enough for several of the largest groups.
const userQueueLimit = 4 * maxGroupBytes

const (
	msgHandlerBehind     = "log handler is too slow; skipping records"
	msgHandlerSkipped    = "log handler skipped records"
	msgHandlerUnfinished = "log handler has not finished; closing"
)

var errGoexit = errors.New("the handler called runtime.Goexit")

func newUserHandler(index int, u UserHandler, failures *failureReporter) *asyncHandler {
	reporter := failures.reporter
	o := &asyncHandler{index: index, maxQueuedBytes: cmp.Or(max(u.Queue, 0), userQueueLimit), isUserHandler: true}
	o.maxRecords = max(u.MaxRecords, 0)
	if u.Close != nil {
		o.finish = func() {
			o.finishErr = errGoexit // unless the call returns
			o.finishErr = catchPanic(failures.redactor, u.Close)
			if o.finishErr != nil && failures.redactor != nil {
				o.finishErr = failures.redact(o.finishErr)
			}
		}
	}
	o.onSkip = sync.OnceFunc(func() {
		shown := reporter.logThrottled(slog.LevelWarn, msgHandlerBehind, u.Name)
		reporter.queue(newCollectorRecord(record.Warn, msgHandlerBehind, "logbraid_handler", u.Name).shownIf(shown))
	})
	o.reportSkipped = sync.OnceFunc(func() {
		if skipped := o.stats().Skipped; skipped > 0 {
			shown := reporter.logThrottled(slog.LevelWarn, msgHandlerSkipped, u.Name, "skipped", skipped)
			rec := newCollectorRecord(record.Info, msgHandlerSkipped, "logbraid_handler", u.Name, "logbraid_skipped", skipped)
			reporter.queue(rec.shownIf(shown))
		}
	})
	report := func(data []byte, err error) {
		if err == nil {
			failures.succeeded()
			return
		}
		o.errorCount.Add(1)
		msg := msgHandlerFailed
		if isPanic(err) {
			msg = msgHandlerPanicked
		}
		failures.add(msg, data, err)
	}
	o.deliver = func(data []byte, records, _ int) {
		if records == 0 {
			return
		}
		err := errGoexit // unless the call returns
		defer func() { report(data, err) }()
		err = catchPanic(failures.redactor, func() error { return u.Handle(data) })
	}
	return o.start()
}

// awaitUserHandlers waits until the user handlers have emptied their queues, or ctx ends. Then it reports what they have skipped
// or not finished, and the remaining failures of all handlers, while the log still takes records.
func (r *router) awaitUserHandlers(ctx context.Context, reporter *reporter) {
	for i, h := range r.handlers {
		if o, ok := h.(*asyncHandler); ok && o.isUserHandler {
			if pending := o.awaitIdle(ctx); pending > 0 {
				reporter.queueRecord(record.Warn, msgHandlerUnfinished,
					"logbraid_handler", r.names[i], "logbraid_records", pending)
			}
			o.reportSkipped()
		}
	}
	for _, f := range r.failures {
		f.flush()
	}
}
