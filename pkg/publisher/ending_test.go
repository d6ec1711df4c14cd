package publisher_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const endingEnv = "PUBLISHER_TEST_ENDING"

func fromEnv() *publisher.Publisher {
	p, err := publisher.FromEnv()
	if err != nil {
		panic(err)
	}
	return p
}

func withSlog() *publisher.Publisher {
	p := fromEnv()
	slog.SetDefault(slog.New(p.SlogHandler()))
	return p
}

// endings are programs without a buffer file whose last record is "the reason".
var endings = map[string]struct {
	run   func(ctx context.Context)
	level record.Level // at which it is in the log, if there is a collector; 0: it may be on standard error
	ends  bool         // every run must be closed
}{
	"log.Fatal after Close": {run: func(ctx context.Context) { withSlog().Close(ctx); log.Fatal("the reason") }},
	"slog.Error, os.Exit":   {run: func(context.Context) { withSlog(); slog.Error("the reason") }},
	"log.Fatal":             {level: record.Fatal, run: func(context.Context) { withSlog(); log.Print("filtered"); log.Fatalf("the %s", "reason") }},
	"log.Panic": {level: record.Panic, run: func(context.Context) {
		defer func() { _ = recover() }()
		log.SetFlags(log.Lshortfile)
		withSlog()
		log.Panicln("the reason")
	}},
	"log.Fatal, wrapped handler": {level: record.Fatal, run: func(context.Context) {
		slog.SetDefault(slog.New(slog.NewMultiHandler(slog.DiscardHandler, fromEnv().SlogHandler())))
		slog.Info("filtered")
		log.Fatal("the reason")
	}},
	"log.Fatal, Writer": {level: record.Fatal, run: func(context.Context) {
		l := log.New(fromEnv().Writer(publisher.LineOptions{}), "", 0)
		l.Print("filtered")
		l.Fatal("the reason")
	}},
	"root function alone": {level: record.Warn, run: func(context.Context) { publisher.Info("filtered"); publisher.Warn("the reason") }},
	"Critical":            {level: record.Fatal, run: func(context.Context) { fromEnv(); publisher.Critical("the reason") }},
	"cancelled context": {level: record.Warn, ends: true, run: func(ctx context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		defer withSlog().Close(ctx)
		cancel()
		slog.Warn("the reason")
	}},
	"a library closes": {level: record.Warn, ends: true, run: func(ctx context.Context) {
		defer withSlog().Close(ctx)
		for range 3 {
			slog.Warn("host")
			fromEnv().Close(ctx)
		}
		slog.Warn("the reason")
	}},
	"a library closes, root function": {level: record.Warn, ends: true, run: func(ctx context.Context) {
		defer fromEnv().Close(ctx)
		fromEnv().Close(ctx)
		fromEnv().Close(ctx)
		publisher.Warn("the reason")
	}},
	"a library closes, root functions alone": {level: record.Warn, run: func(ctx context.Context) {
		for range 2 {
			publisher.Warn("host")
			fromEnv().Close(ctx)
		}
		publisher.Warn("the reason")
	}},
	"a library never closes": {level: record.Warn, ends: true, run: func(ctx context.Context) {
		defer fromEnv().Close(ctx)
		fromEnv().Logger("library").Warn("the reason")
	}},
	"one library closes, another never": {level: record.Warn, ends: true, run: func(ctx context.Context) {
		defer fromEnv().Close(ctx)
		fromEnv().Close(ctx)
		fromEnv().Logger("library").Warn("the reason")
	}},
}

func TestLastRecordReachesLogOrStderr(t *testing.T) {
	long.Costly(t)
	if name := os.Getenv(endingEnv); name != "" {
		endings[name].run(context.Background())
		os.Exit(1)
	}
	t.Parallel()
	for name, ending := range endings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startServer(t)
			run := func(timeout time.Duration) string {
				cmd := exec.Command(os.Args[0], "-test.run=^TestLastRecordReachesLogOrStderr$")
				cmd.Env = append(os.Environ(), endingEnv+"="+name, "LOGBRAID_NATS_URL="+b.url(), "LOGBRAID_BUFFER_DIR=none",
					"LOGBRAID_LEVELS=warn", "LOGBRAID_CLOSE_TIMEOUT="+timeout.String())
				out, _ := cmd.CombinedOutput()
				return string(out)
			}
			if out := run(20 * time.Millisecond); strings.Count(out, "the reason") != 1 || strings.Contains(out, "filtered") {
				t.Errorf(`without a collector, want "the reason" once and no "filtered" on standard error, `+
					"got:\n%s",
					out)
			}
			b = startServer(t)
			c := startCollector(t, b, nil)
			out := run(testutil.Timeout)
			c.mu.Lock()
			defer c.mu.Unlock()
			var level record.Level
			for _, r := range c.runs {
				if ending.ends && !r.ended {
					t.Errorf("got an open run, want it ended: %q", r.lines)
				}
				for _, line := range r.lines {
					if rec := parse(t, line); rec.Msg == "the reason" {
						level = rec.Level
					}
				}
			}
			if ending.level != 0 && level != ending.level || level == 0 && !strings.Contains(out, "the reason") {
				t.Errorf("got the reason in the log at level %q, want level %q if that is set, "+
					"and the reason in the log or on standard error:\n%s",
					level, ending.level, out)
			}
		})
	}
}

func TestUnsavedRecordsFallBackToConsole(t *testing.T) {
	forEachBufferKind(t, func(t *testing.T, dir string) {
		cfg, console := config(startServer(t)), new(testutil.Buffer)
		cfg.BufferDir, cfg.Console, cfg.CloseTimeout = dir, console, time.Millisecond
		p := open(t, cfg)
		p.Logger("").Critical("held")
		p.Logger("").Info("held")
		p.Close(t.Context())
		p.Logger("").Info("late")
		fmt.Fprint(p.Writer(publisher.LineOptions{}), "late")
		held := 2
		if dir != publisher.NoBufferDir {
			held = 0
		}
		if out := console.String(); strings.Count(out, "held") != held || strings.Count(out, "late") != 2 {
			t.Errorf("got console:\n%s\nwant \"held\" %v times and \"late\" twice", out, held)
		}
	})
}

func TestSetDefaultLeavesCloseToCaller(t *testing.T) {
	early := fromEnv()
	defer early.Close(t.Context())
	b := startServer(t)
	c := startCollector(t, b, nil)
	cfg, errorsSeen := config(b), 0
	cfg.Caller, cfg.AfterError = true, func() { errorsSeen++ }
	p := open(t, cfg)
	publisher.SetDefault(p)
	mustClose(t, fromEnv())
	fromEnv() // and never closes
	publisher.Trace("m")
	publisher.Debug("m")
	publisher.Error("m")
	early.Logger("early").Info("m")
	mustClose(t, p)
	r := c.check(p)
	if len(r.lines) != 4 || errorsSeen != 1 || !strings.Contains(r.lines[0], "publisher/ending_test.go:") {
		t.Errorf("AfterError was called %d times; records: %q; want 1 call and 4 records, "+
			"the first with a caller in ending_test.go",
			errorsSeen, r.lines)
	}
}

type frame uintptr

type tracedError struct{ pc uintptr }

func (e *tracedError) Error() string       { return "traced" }
func (e *tracedError) StackTrace() []frame { return []frame{frame(e.pc)} }

func whereItFailed() error {
	var pcs [1]uintptr
	runtime.Callers(1, pcs[:])
	return &tracedError{pcs[0]}
}

func TestException(t *testing.T) {
	for _, c := range []struct {
		err error
		top string
	}{
		{errors.New("plain"), "TestException"},
		{nil, "TestException"},
		{(*tracedError)(nil), "TestException"},
		{errors.Join(errors.New("a"), fmt.Errorf("load: %w", whereItFailed())), "whereItFailed"},
	} {
		console := new(testutil.Buffer)
		open(t, publisher.Config{Console: console, ConsoleJSON: true}).Logger("").Exception(c.err, "failed")
		r := parse(t, console.String())
		if top, _, _ := strings.Cut(r.Stack, "\n"); r.Level != record.Error || !strings.Contains(top, c.top) || (r.Error == "") != (c.err == nil) {
			t.Errorf("want a stack from %s: %s", c.top, console)
		}
	}
}
