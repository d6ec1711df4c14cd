package source

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A slowSource answers with its name after a delay.
type slowSource struct {
	Source
	name  string // its first letter is the server
	delay time.Duration
}

func (s slowSource) Server() string { return s.name[:1] }

func (s slowSource) Read(ctx context.Context, req Request, out Sink) error {
	return s.Start(ctx, req, out)()
}

func (s slowSource) Start(_ context.Context, _ Request, out Sink) func() error {
	ready := time.After(s.delay)
	return func() error {
		<-ready
		return out.Show(Result{Notice: s.name})
	}
}

func TestServersWorkAtTheSameTimeAndAnswerInOrder(t *testing.T) {
	targets := Targets([]Source{
		slowSource{name: "a1", delay: 3 * time.Second},
		slowSource{name: "b1", delay: 2 * time.Second},
		slowSource{name: "a2", delay: time.Second},
		slowSource{name: "c1", delay: time.Second},
	})
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		check := func(got []string) {
			t.Helper()
			if want := []string{"a1", "b1", "a2", "c1"}; !slices.Equal(got, want) || time.Since(began) != 4*time.Second {
				t.Errorf("got %q after %v, want %q after the 4s of server a", got, time.Since(began), want)
			}
			began = time.Now()
		}
		check(testutil.Value(AskAll(t.Context(), targets, func(ctx context.Context, target Target) (name string, err error) {
			err = target.Read(ctx, Request{}, Sink{Show: func(f Result) error { name = f.Notice; return nil }})
			return name, err
		})))
		var got []string
		out := Sink{Show: func(f Result) error { got = append(got, f.Notice); return nil }}
		for _, read := range StartAll(t.Context(), targets, Request{}, func(int) Sink { return out }) {
			testutil.Must(t, read())
		}
		check(got)
	})
}

func TestFailureCancelsTheLaterServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		targets := Targets([]Source{slowSource{name: "a"}, slowSource{name: "b"}})
		_, err := AskAll(t.Context(), targets, func(ctx context.Context, target Target) (int, error) {
			if target == targets[0] {
				return 0, ErrNoLog
			}
			<-ctx.Done()
			return 0, ctx.Err()
		})
		if err != ErrNoLog {
			t.Errorf("got %v, want the first server's error", err)
		}
	})
}
