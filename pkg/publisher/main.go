package publisher

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/internal/worker/bridge"
)

// Main is the body of a worker's main function. It starts the publisher of the environment, as
// [FromEnv] does, calls run with it, closes it, and exits:
//
//	func main() { publisher.Main(run) }
//
//	func run(ctx context.Context, pub *publisher.Publisher) error { ... }
//
// The first SIGINT or SIGTERM cancels ctx, so that run can shut down gracefully; a second one kills the process.
// A SIGTERM within a second of the first signal counts as the same request.
//
// An error from run is logged at level error and sets the exit code to 1. A panic is logged with its stack, and
// re-raised; see [Publisher.Close]. With a buffer directory, a kill or os.Exit is logged as an error when the buffer is
// drained.
func Main(run func(ctx context.Context, pub *Publisher) error) {
	pub, err := FromEnv()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	os.Exit(pub.main(run))
}

func (p *Publisher) main(run func(context.Context, *Publisher) error) (code int) {
	processEvidence.setInMain(true)
	defer processEvidence.setInMain(false)
	defer p.Close(context.Background()) // for a panic; after the Close below it does nothing
	ctx, cancel := bridge.SignalContext()
	defer cancel(nil)
	err := run(ctx, p)
	if bridge.MainFailed(ctx, err) {
		code = 1
		p.Logger("").Error(bridge.MsgProgramFailed, slog.Any("error", err))
	}
	if err := p.Close(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "logbraid:", err)
	}
	return code
}
