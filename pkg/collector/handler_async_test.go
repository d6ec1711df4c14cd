package collector

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// rigWithBurst commits one batch of ten records, which is all that the handlers' filters pass.
func rigWithBurst(t *testing.T, handlers ...UserHandler) (*rig, *publisher) {
	for i := range handlers {
		handlers[i].Filter.Loggers = []string{"load"}
	}
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl"}, Extra: handlers})
	p := newPublisher("etl", "w1")
	p.log(10, record.Info, "load", "row")
	r.enqueue(p, 1, 10)
	r.commitNext()
	return r, p
}

func TestMaxRecordsSplitsABatch(t *testing.T) {
	for limit, want := range map[int][]int{0: {10}, 4: {4, 4, 2}, 5: {5, 5}, 11: {10}} {
		var sizes []int
		var got []byte
		r, p := rigWithBurst(t, UserHandler{Name: "db", MaxRecords: limit, Handle: func(lines Lines) error {
			sizes = append(sizes, bytes.Count(lines, newline))
			got = append(got, lines...)
			return nil
		}})
		testutil.Must(t, r.router.close(t.Context()))
		if !slices.Equal(sizes, want) || string(got) != p.text(1, 2, 3, 4, 5, 6, 7, 8, 9, 10) {
			t.Errorf("limit %d: got calls of %v, want %v with every record:\n%s", limit, sizes, want, got)
		}
	}
}

func TestHandlerThatIsCutOffHasItsRecordsCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		release := make(chan struct{})
		r, _ := rigWithBurst(t, UserHandler{Name: "db", MaxRecords: 1, Handle: func(Lines) error {
			calls++
			if calls == 4 {
				<-release
			}
			return nil
		}}, UserHandler{Name: "fast", Handle: func(Lines) error { return nil }})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		r.abortCtx = ctx
		r.finalRecordFunc = func() (record.Level, string, []slog.Attr) { return record.Info, "the end", nil }
		close(r.stopping)
		r.run()
		r.expectRecords(msgHandlerUnfinished, 1)
		r.expectRecords("the end", 1)
		if want := `"logbraid_handler":"db","logbraid_records":7,`; !strings.Contains(r.read("app.jsonl"), want) {
			t.Errorf("want %s in the log:\n%s", want, r.read("app.jsonl"))
		}
		err := r.router.close(ctx)
		const want = "close handler db: up to 7 of its records are not handled: context deadline exceeded"
		if !errors.Is(err, context.DeadlineExceeded) || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
		synctest.Wait()
		s := r.stats().Handlers
		got := []uint64{s[1].Records, s[1].Skipped, s[2].Records, s[2].Skipped}
		if want := []uint64{3, 7, 10, 0}; calls != 4 || !slices.Equal(got, want) {
			t.Errorf("got %d calls and the counts %v, want 4 and %v", calls, got, want)
		}
		close(release)
		synctest.Wait()
		if late := r.stats().Handlers[1]; calls != 10 || late.Records != 10 || late.Skipped != 0 {
			t.Errorf("got %d calls and %+v in a process that lives on, want 10 and none skipped", calls, late)
		}
	})
}

func TestHandlerContinuesAfterGoexit(t *testing.T) {
	calls := 0
	r, _ := rigWithBurst(t, UserHandler{Name: "db", MaxRecords: 1, Handle: func(Lines) error {
		calls++
		if calls%5 == 0 {
			runtime.Goexit()
		}
		return nil
	}})
	r.router.awaitUserHandlers(t.Context(), r.reporter)
	r.commitNext()
	r.expectRecords(msgHandlerFailed, 1)
	r.expectRecords(msgHandlerUnfinished, 0)
	testutil.Must(t, r.router.close(t.Context()))
	if s := r.stats().Handlers[1]; calls != 10 || s.Errors != 2 {
		t.Errorf("got %d calls and %+v, want 10 calls and 2 errors", calls, s)
	}
}
