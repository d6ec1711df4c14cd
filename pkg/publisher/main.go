package publisher

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/internal/worker/bridge"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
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
// drained, so parse flags before Main. If run has closed pub, its error or panic is logged in a new run.
//
// After a signal, ctx.Err() gives the exit code 0. An error that is joined with it is logged as a warning.
//
// LOGBRAID_ variables that main loads from a .env file also apply to loggers in package variables; see [MainWith].
func Main(run func(ctx context.Context, pub *Publisher) error) { MainWith(nil, run) }

// MainWith is [Main] for a program with settings in code. It starts the publisher with [FromEnvWith]; if that fails, the
// exit code is 2.
func MainWith(configure func(cfg *Config), run func(ctx context.Context, pub *Publisher) error) {
	pub, err := FromEnvWith(configure)
	if err != nil {
		fmt.Fprintln(os.Stderr, "logbraid:", err)
		os.Exit(2)
	}
	os.Exit(pub.main(run))
}

// FromEnvWith is [FromEnv] for a program with settings in code, which calls it once, in main. Before the publisher starts,
// it calls configure, if that is not nil, with the configuration from the environment. The result also applies to FromEnv
// and to the package-level functions.
//
// If one of those has started a publisher before, as in a package initializer, that run ends. Its loggers continue in
// the new run, with the new redaction rules, ContextAttrs, Levels and added Fields. They keep their own SetLevel, Caller and
// the environment's fields. After [SetDefault], configure cannot take effect, which is an error.
func FromEnvWith(configure func(cfg *Config)) (*Publisher, error) {
	if configure == nil && !defaultIsOutdated() {
		return FromEnv()
	}
	cfg, err := ConfigFromEnv(nil)
	if err != nil {
		return nil, err
	}
	if configure != nil {
		configure(&cfg)
	}
	if err := cfg.Validate(); err != nil { // the program may go on, with the early run
		return nil, err
	}

	processDefault.Lock()
	last := processDefault.pub
	open := last != nil && !last.closed.Load()
	if open && last.ownership.is(stateLent) {
		processDefault.Unlock()
		return nil, errors.New("cannot configure the publisher that was given to SetDefault")
	}
	processDefault.config = &cfg
	processDefault.Unlock()
	early := earlyPublishers()
	for _, p := range early {
		p.ownership.refs.Add(1) // its loggers outlive any Close
	}
	if open { // first, since the new run needs the crash output
		last.endEarlyRun(context.Background())
	}
	pub, err := FromEnv()
	if err != nil {
		return nil, err
	}
	if configure == nil && open { // keep the levels that were set on the default publisher before Main
		pub.levels.set(last.levels.changes())
	}
	wait := handOver(early, pub)
	wait()
	return pub, nil
}

func (p *Publisher) main(run func(context.Context, *Publisher) error) (code int) {
	processEvidence.setInMain(true)
	defer processEvidence.setInMain(false)
	defer p.Close(context.Background()) // for a panic; after the Close below it does nothing
	ctx, cancel := bridge.SignalContext()
	defer cancel(nil)
	returned := false
	defer func() {
		if !returned && !p.panicLogged.Load() {
			p.allowRestart()
		}
	}()
	err := run(ctx, p)
	returned = true
	if bridge.MainFailed(ctx, err) {
		code = 1
		p.reportMainError(record.Error, bridge.MsgProgramFailed, err)
	} else if bridge.HasMoreThanCancellation(err) {
		p.reportMainError(record.Warn, bridge.MsgErrorWhileStopping, err)
	}
	p.fallback.lastLineFollows.Store(true)
	if err := p.Close(context.Background()); err != nil {
		p.printCloseError(err)
	}
	return code
}

// reportMainError logs the error that run has returned, or prints it if its level is disabled.
func (p *Publisher) reportMainError(level record.Level, msg string, err error) {
	log := p.Logger("")
	if !log.Enabled(level) {
		rules := redact.Rules{Original: p.current().replaceOriginal(), Func: p.current().replaceAttr()}
		fmt.Fprintln(os.Stderr, msg+":", rules.ErrorText(err))
		return
	}
	p.allowRestart()
	log.Log(level, msg, ending.WithHost(ending.LocalHost(), slog.Any("error", err))...)
}

// allowRestart takes back Main's reference if run has closed p, so that the next record starts a new run.
func (p *Publisher) allowRestart() {
	processDefault.Lock()
	defer processDefault.Unlock()
	if p.cfg.fromEnv && p.closed.Load() {
		p.ownership.refs.CompareAndSwap(0, 1)
	}
}
