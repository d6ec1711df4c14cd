package publisher

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
)

// Main is the body of a worker's main function. It starts the publisher of the environment, as
// [FromEnv] does, calls run with it, closes it, and exits:
//
//	func main() { publisher.Main(run) }
//
//	func run(ctx context.Context, pub *publisher.Publisher) error { ... }
//
// The first SIGINT or SIGTERM cancels ctx, so that run can shut down gracefully; a second one kills the process. An
// error from run is logged at level error and sets the exit code to 1. A panic is logged with its stack, and re-raised;
// see [Publisher.Close].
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
	ctx, cancel := untilSignal()
	defer cancel(nil)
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

// untilSignal returns a context that the first SIGINT or SIGTERM ends.
func untilSignal() (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(context.Background())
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
	return ctx, cancel
}
