package collector

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestUserHandlerIsClosedOnceAfterItsLastRecord(t *testing.T) {
	var buffered, flushed string
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl"}, Extra: []UserHandler{{
		Name: "buffers", MaxRecords: 1,
		Handle: func(records Lines) error { buffered += string(records); return nil },
		Close:  func() error { flushed += buffered; return nil },
	}}})
	p := newPublisher("etl", "w1")
	p.log(3, record.Info, "l", "m")
	r.enqueue(p, 1, 3)
	r.commitNext()
	testutil.Must(t, r.router.close(t.Context()))
	if got, want := linesOfRun(flushed, p.id.Run), p.text(1, 2, 3); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

// closeUserHandlers closes one handler for each function, and waits at most a minute.
func closeUserHandlers(redactor redact.Func, closers ...func() error) error {
	r := &router{}
	failures := &failureReporter{reporter: newReporter(slog.New(slog.DiscardHandler)), redactor: redactor}
	for i, closer := range closers {
		u := UserHandler{Handle: func(Lines) error { return nil }, Close: closer}
		r.add("own", record.Filter{}, nil, newUserHandler(i, u, failures))
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return r.close(ctx)
}

func TestFailureOfUserCloseIsReturnedRedacted(t *testing.T) {
	hide := func(_ []string, a slog.Attr) slog.Attr {
		return slog.String(a.Key, strings.ReplaceAll(a.Value.String(), "s3cret", "***"))
	}
	for want, closer := range map[string]func() error{
		"close handler own: bad ***":        func() error { return errors.New("bad s3cret") },
		"close handler own: panic: bad ***": func() error { panic("bad s3cret") },
		"runtime.Goexit":                    func() error { runtime.Goexit(); return nil },
	} {
		if err := closeUserHandlers(hide, closer); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestBlockedUserCloseDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		blocks := func() error { <-t.Context().Done(); return nil }
		err := closeUserHandlers(nil, blocks, func() error { return io.ErrShortWrite })
		if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, io.ErrShortWrite) {
			t.Errorf("got %v, want the first handler's timeout and the second's error", err)
		}
	})
}
