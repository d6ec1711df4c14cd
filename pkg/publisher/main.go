package publisher

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// The publisher that FromEnv has made: a process has one, however many of its parts ask for it.
var ofProcess struct {
	sync.Mutex
	pub *Publisher
}

// FromEnv returns the process's publisher. The first call starts it, with the settings of the
// environment: the LOGBRAID_ variables, and NATS_URL and the like where those are not set. Later
// calls return the same one, until it is closed. The error names everything that is wrong. What the
// publisher has to say about itself goes to standard error, from level warn on.
func FromEnv() (*Publisher, error) {
	ofProcess.Lock()
	defer ofProcess.Unlock()
	if p := ofProcess.pub; p != nil && !p.closed.Load() {
		return p, nil
	}
	cfg, err := ConfigFromEnv(nil)
	if err != nil {
		return nil, err
	}
	cfg.Diagnostics = slog.New(slog.NewTextHandler(stderr(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	p, err := New(cfg)
	if err != nil {
		return nil, err
	}
	if p.console != nil {
		p.Logger(wire.OwnLogger).Info("no NATS server is configured (LOGBRAID_NATS_URL): records go to this console only")
	}
	ofProcess.pub = p
	return p, nil
}

// Main is the body of a worker's main function. It starts the publisher of the environment, as
// [FromEnv] does, calls run with it, closes it, and exits:
//
//	func main() { publisher.Main(run) }
//
//	func run(ctx context.Context, pub *publisher.Publisher) error { ... }
//
// The first SIGINT or SIGTERM ends ctx, so that run can return in good order; a second one ends the
// process. An error of run is logged at level error and makes the exit code 1. A panic is logged with
// its stack, and goes on; see [Publisher.Close].
func Main(run func(ctx context.Context, pub *Publisher) error) {
	pub, err := FromEnv()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	os.Exit(pub.main(run))
}

func (p *Publisher) main(run func(context.Context, *Publisher) error) (code int) {
	defer p.Close(context.Background()) // for a panic; after the Close below it does nothing
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	signals := make(chan os.Signal, 1)
	for _, sig := range []os.Signal{os.Interrupt, syscall.SIGTERM} {
		if !signal.Ignored(sig) { // by nohup, or a shell's background job
			signal.Notify(signals, sig)
		}
	}
	go func() {
		sig := <-signals
		signal.Stop(signals) // the next one does what it does by default
		cancel(fmt.Errorf("%v signal received", sig))
	}()

	err := run(ctx, p)
	if err != nil && !(ctx.Err() != nil && errors.Is(err, context.Canceled)) {
		code = 1
		p.Logger("").Error("program failed", slog.Any("error", err))
	}
	if err := p.Close(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "logbraid:", err)
	}
	return code
}

// logPanic makes a record of a panic that goes on. The caller is the function that has recovered it.
func (p *Publisher) logPanic(v any) {
	line := encode.GetLine()
	line.Start(time.Now(), record.Fatal, "", fmt.Sprintf("panic: %v", v))
	line.Prefix(p.fields)
	line.Stack(string(debug.Stack()))
	p.emit(line)
}
