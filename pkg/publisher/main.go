package publisher

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/internal/base/sigpipe"
	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/internal/worker/bridge"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
)

// Main runs a program that logs through logbraid. It starts the process's publisher with the settings of the
// environment, calls run, waits for delivery, and exits:
//
//	func main() { publisher.Main(run) }
//
//	func run(ctx context.Context, pub *publisher.Publisher) error { ... }
//
// If run returns an error, Main logs the error and exits with code 1. If run panics, Main logs the stack, and the
// program crashes as usual.
//
// The first SIGINT or SIGTERM cancels ctx, and a second signal kills the process. To exit with 0 after a signal, return
// ctx.Err(). If unfinished work is a failure, return context.Cause(ctx), which gives 1.
//
// A SIGTERM within a second of the first signal counts as the same request. To raise SIGTERM again yourself, first call
// signal.Reset(syscall.SIGTERM).
//
// Avoid os.Exit in run, because the log can report it as a crash. Flag parsing may exit, so do it before Main.
//
// You may load a .env file before Main. Its LOGBRAID_ settings then apply even to loggers that were created during
// package initialization.
func Main(run func(ctx context.Context, pub *Publisher) error) { MainWith(nil, run) }

// MainWith is like [Main], but lets you change the settings, for example to add redaction rules. It starts the
// publisher by passing configure to [FromEnvWith].
//
// If the publisher cannot start, MainWith and Main print the error and exit with code 2.
func MainWith(configure func(cfg *Config), run func(ctx context.Context, pub *Publisher) error) {
	pub, err := FromEnvWith(configure)
	if err != nil {
		fmt.Fprintln(sigpipe.Suppress(os.Stderr), "logbraid:", err)
		os.Exit(2)
	}
	os.Exit(pub.main(run))
}

// main calls run, closes p, and returns the exit code.
// If run returns ctx.Err() joined with another error, the code is still 0, and the error is logged as a warning.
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
		fmt.Fprintln(sigpipe.Suppress(os.Stderr), msg+":", rules.ErrorText(err))
		return
	}
	p.allowRestart()
	p.current().ackWaits.reset() // the reason for the exit must be shown, however many errors have preceded it
	log.Log(level, msg, ending.WithHost(ending.LocalHost(), slog.Any("error", err))...)
}

// allowRestart takes back Main's reference if run has closed p. The error or panic of run is then logged in a new run.
func (p *Publisher) allowRestart() {
	processDefault.Lock()
	defer processDefault.Unlock()
	if p.cfg.fromEnv && p.closed.Load() {
		p.ownership.refs.CompareAndSwap(0, 1)
	}
}
