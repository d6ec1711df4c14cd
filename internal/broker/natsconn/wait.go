package natsconn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
)

// A Wait tracks why a retry loop still waits for the server. It is not safe for concurrent use.
type Wait struct {
	nc    *nats.Conn
	began time.Time

	attemptErr   error
	wasConnected bool // at the time of attemptErr
}

// NewWait begins a wait. Call [Wait.Failed] after each failed attempt, and return [Wait.Err] once the context has ended.
func NewWait(nc *nats.Conn) *Wait { return &Wait{nc: nc, began: time.Now()} }

// Failed records the error of an attempt, and prints the connection's [WaitNotice] if that is due. An attempt that ctx has cut
// short does not replace the server's last answer.
func (w *Wait) Failed(ctx context.Context, err error) {
	if w.wasConnected && errors.Is(err, ctx.Err()) {
		return
	}
	w.attemptErr = err
	w.wasConnected = w.nc.IsConnected()
	if e := eventsOf(w.nc); e != nil && ctx.Err() == nil && time.Since(w.began) >= waitNoticeAfter {
		e.hooks.WaitNotice.print(w.cause())
	}
}

// Err returns the error of ctx, joined with the cause of the wait.
func (w *Wait) Err(ctx context.Context) error {
	return fmt.Errorf("wait for the NATS server: %w", errors.Join(ctx.Err(), w.cause()))
}

func (w *Wait) cause() error {
	switch last := lastError(w.nc); {
	case last == nil:
		return w.attemptErr
	case w.wasConnected:
		return errors.Join(w.attemptErr, last)
	default:
		// The attempt's error would only add that there is no connection. %.0w wraps it for errors.Is, but prints none of it.
		return fmt.Errorf("%w%.0w", last, w.attemptErr)
	}
}

// lastError is nc.LastError with advice. It also returns a failed dial, which nats.go forgets.
func lastError(nc *nats.Conn) error {
	if e := eventsOf(nc); e != nil && !nc.IsConnected() {
		if last := e.lastErr.Load(); last != nil {
			return *last
		}
	}
	return explainError(nil, nc.LastError())
}

// waitNoticeAfter is long enough for a server that starts together with its clients.
const waitNoticeAfter = 5 * time.Second

// A WaitNotice is for a call that has no logger, and so might wait forever in silence. Pass it to [Connect] in [Hooks]: the
// first [Wait] on that connection that lasts five seconds prints its cause, as one line. A nil WaitNotice prints nothing.
type WaitNotice struct {
	call string
	out  io.Writer
	done atomic.Bool
}

// NewWaitNotice returns the notice of a call. It returns nil if ctx has a deadline, since the call's error will have the cause.
func NewWaitNotice(ctx context.Context, call string, out io.Writer) *WaitNotice {
	if _, bounded := ctx.Deadline(); bounded {
		return nil
	}
	return &WaitNotice{call: call, out: out}
}

// Stop silences the notice, for a connection that may wait again after the call has returned.
func (n *WaitNotice) Stop() {
	if n != nil {
		n.done.Store(true)
	}
}

func (n *WaitNotice) print(cause error) {
	if n == nil || n.done.Swap(true) {
		return
	}
	fmt.Fprintf(n.out, "logbraid: %s is waiting, and keeps retrying: %s\n", n.call, strings.ReplaceAll(cause.Error(), "\n", "; "))
}
