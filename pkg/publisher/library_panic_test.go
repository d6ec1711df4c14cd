package publisher_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/worker/bridge"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// panicBesideLibrary is a program that panics with a secret. A library logs after each Close, as its goroutine might.
func panicBesideLibrary(given publisher.Config) error {
	ctx := context.Background()
	own := testutil.Value(publisher.FromEnvWith(func(cfg *publisher.Config) {
		cfg.NATS, cfg.BufferDir, cfg.CloseTimeout = given.NATS, given.BufferDir, 2*testutil.Timeout
		cfg.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr {
			return slog.String(a.Key, strings.ReplaceAll(a.Value.String(), "hunter2", "***"))
		}
	}))
	library := testutil.Value(publisher.FromEnv())
	poll := func() {
		publisher.MovePanicsClose(time.Minute) // a busy machine may take longer than a second
		library.Logger("").Info("polled")
	}
	job := func() {
		defer poll()
		defer testutil.Value(publisher.FromEnv()).Close(ctx)
		panic("wrong password hunter2")
	}
	switch os.Getenv(scenarioEnv) {
	case "own Close":
		defer poll()
		defer own.Close(ctx)
		panic("wrong password hunter2")
	case "library's Close":
		job()
	case "both":
		defer poll()
		defer own.Close(ctx)
		job()
	case "both, one in a closure":
		defer poll()
		defer func() { _ = own.Close(ctx) }()
		job()
	case "recovered, and a later crash":
		func() {
			defer func() { _ = recover() }()
			job()
		}()
		publisher.MovePanicsClose(-2 * time.Minute)
		for len(filesIn(given.BufferDir, "*.crash")) == 0 {
			time.Sleep(10 * time.Millisecond)
		}
		_ = new(bridge.CrashClaim).Release(false) // waits until the runtime has been given that file
		panic("the later crash")
	case "outage":
		closing := own.Closing()
		go job()
		<-closing
	case "a handler, and a crash":
		server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			defer testutil.Value(publisher.FromEnv()).Close(ctx)
			job()
		}))
		_, _ = server.Client().Get(server.URL) // fails when the server has recovered
		poll()
		panic("the later crash")
	}
	return nil
}

func TestPanicBesideALibraryIsLoggedOnce(t *testing.T) {
	const redacted = "panic: wrong password ***"
	for scenario, want := range map[string][]string{
		"own Close":                    {redacted},
		"library's Close":              {redacted},
		"both":                         {redacted},
		"both, one in a closure":       {redacted},
		"recovered, and a later crash": {"panic: the later crash", redacted},
		"a handler, and a crash":       {"panic: the later crash", redacted},
	} {
		t.Run(scenario, func(t *testing.T) {
			t.Parallel()
			b := startServer(t)
			c := startCollector(t, b, nil)
			dir := t.TempDir()
			start(t, "busy panic", dir, b.url(), scenarioEnv+"="+scenario).Wait()
			drain(t, dir, b)
			if got := c.panics(); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// A flush before that end would double the wait of a crashing program.
func TestLibrarysCloseInAPanicEndsTheRunWithoutWaitingFirst(t *testing.T) {
	t.Parallel()
	withoutCollector := startServer(t)
	if state := start(t, "busy panic", t.TempDir(), withoutCollector.url(), scenarioEnv+"=outage").Wait(); !state.Success() {
		t.Errorf("got %v, want the run's end to begin before the timeout of Close", state)
	}
}

// panics returns the sorted messages of the records that report a panic.
func (c *fakeCollector) panics() (messages []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, run := range c.runs {
		for _, line := range run.lines {
			if msg := parse(c.t, line).Msg; strings.HasPrefix(msg, "panic: ") {
				messages = append(messages, msg)
			}
		}
	}
	slices.Sort(messages)
	return messages
}
