package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/worker/mainfunc"
)

// Main is the body of a master's main function. It starts the process's master, calls run with it, closes it, and exits:
//
//	func main() { embedded.Main(run) }
//
//	func run(ctx context.Context, m *embedded.Master) error { ... }
//
// The first SIGINT or SIGTERM cancels ctx; a second one kills the process. An error from run is logged, fails the job and
// sets the exit code to 1, unless it is ctx's own after a signal. A panic is logged with its stack, and re-raised. When run
// has ended, so has ctx: Main waits for the workers that this stops. Within run, [Master.Close] only waits for delivery.
// If the master cannot start, the exit code is 2 for an invalid setting, and otherwise 1.
//
// The settings are those of [FromEnv]. The first of these that applies decides where the records go:
//
//  1. Under "logbraid run" or another master on this machine: to its log, as part of its job.
//  2. With LOGBRAID_LISTEN, or a join token that this master has issued: to its own log directory.
//  3. With LOGBRAID_JOIN or LOGBRAID_NATS_URL: to the collector behind that server. The master then has no server,
//     collector or log directory, and the methods that need one return [ErrNoCollector].
//  4. To its own log directory, by default ./logs.
func Main(run func(ctx context.Context, m *Master) error) {
	m, err := processMaster(context.Background(), startForMain)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		if problem.In(err) != nil {
			os.Exit(2)
		}
		os.Exit(1)
	}
	os.Exit(m.main(run))
}

func (m *Master) main(run func(context.Context, *Master) error) (code int) {
	m.inMain.Store(true)
	ctx, cancel := mainfunc.UntilSignal()
	defer func() {
		recovered, unlogged := recover(), false
		if recovered != nil {
			defer panic(recovered)
			unlogged = m.logPanic(recovered)
			m.endJob(2, fmt.Errorf("panic: %v", recovered))
		}
		cancel(nil)
		m.awaitStopped()
		m.leaveProcess()
		if err := m.shutDown(context.Background(), unlogged); err != nil {
			fmt.Fprintln(os.Stderr, "logbraid:", err)
		}
	}()
	err := run(ctx, m)
	if !mainfunc.Failed(ctx, err) {
		m.endJob(0, nil)
		return 0
	}
	m.own.Logger("").Error(mainfunc.MsgFailed, slog.Any("error", err))
	if _, console := m.cfg.consoleLevel(); !console && !stderrIsLogged() {
		fmt.Fprintln(os.Stderr, mainfunc.MsgFailed+":", err)
	}
	m.endJob(1, errors.New(fmt.Sprint(err))) // the stack, if it has one, is in the record above
	return 1
}

func (m *Master) endJob(status int, reason error) {
	how := []slog.Attr{slog.Int("exit_status", status)}
	if reason != nil {
		how = append(how, slog.Any("error", reason))
	}
	m.records.setEnd(m.records.Ended(time.Now(), how...))
}

// awaitStopped waits for the workers whose context has ended, so that the log has their endings. The limit is for a
// worker that ignores SIGTERM and has no WaitDelay.
func (m *Master) awaitStopped() {
	began := time.Now()
	for key := range m.running.Range {
		if c := key.(*Cmd); c.ctx.Err() != nil {
			select {
			case <-c.done:
			case <-time.After(max(c.WaitDelay, stopTimeout) + time.Second - time.Since(began)):
			}
		}
	}
}
