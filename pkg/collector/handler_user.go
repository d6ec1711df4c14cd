package collector

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"runtime/debug"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

// A UserHandler is a destination of the caller's own: a database, a test, an alarm.
//
// Handle gets the records that pass the filter, in the order in which they were committed (so in order per run), each once per run of the
// collector. One goroutine calls it, and never with a record that is not in the files. The records are only valid during the call: what is
// kept must be copied.
//
// A handler can never hold up or hurt the files. While more than Queue bytes wait for it, records are skipped and counted
// ([HandlerStats].Skipped). An error, or a panic, is counted and reported to Config.Diagnostics, and a panic is logged
// with its stack as "log handler panicked"; those records are not offered again. Nor
// are those that were not handled yet when the process is killed: a program that needs every record reads the files.
//
// Close of the collector waits, as long as its context allows, until Handle has seen everything that waits.
type UserHandler struct {
	Name   string // in Stats and diagnostics; must be unique
	Filter record.Filter
	Handle func(records Lines) error

	// Queue is how many bytes of records may wait for the handler; 0: 32 MiB.
	Queue int
	// Handler is used if Handle is nil. If it is an io.Closer, it is closed after its last records.
	//
	// Deprecated: Set Handle.
	Handler Handler
}

// Lines are records, each a JSON line that ends in a newline.
type Lines []byte

// All yields each record without its newline. record.Parse makes a typed record of it.
func (l Lines) All() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := []byte(l); len(rest) > 0; {
			line, after, _ := bytes.Cut(rest, newline)
			if !yield(line) {
				return
			}
			rest = after
		}
	}
}

var newline = []byte{'\n'}

// userLimit is enough for several of the largest groups.
const userLimit = 4 * maxGroup

func newUserHandler(index int, u UserHandler, notes *notes) *outlet {
	o := &outlet{index: index, limit: cmp.Or(max(u.Queue, 0), userLimit), user: true}
	if u.Handle == nil {
		u.Handle = u.Handler.Handle
		o.closer, _ = u.Handler.(io.Closer)
	}
	reported, reportedAt := false, time.Time{}
	o.deliver = func(data []byte, records, _ int) {
		if records == 0 {
			return
		}
		err := guard(func() error { return u.Handle(data) })
		if err == nil {
			reported = false
			return
		}
		o.errors.Add(1)
		notes.diagnose(slog.LevelError, "log handler failed", u.Name, "records", records, "error", err)
		// The handler gets this record too, and may panic on it: once, until it has worked again.
		if errors.Is(err, errPanic) && !reported && time.Since(reportedAt) >= diagnoseEvery {
			reported, reportedAt = true, time.Now()
			notes.record(record.Error, "log handler panicked", "handler", u.Name, "records", records, "error", err)
		}
	}
	return o.start()
}

// awaitUserHandlers returns when they have handled all that waits, or ctx ends.
func (r *router) awaitUserHandlers(ctx context.Context) {
	for _, h := range r.handlers {
		if o, ok := h.(*outlet); ok && o.user {
			o.await(ctx)
		}
	}
}

var errPanic = errors.New("panic")

// guard turns a panic of the caller's code into an error.
func guard(call func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v\n%s", errPanic, p, debug.Stack())
		}
	}()
	return call()
}
