//go:build integration && unix

package programs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

var mainScenarios = map[string]func(context.Context, *embedded.Master) error{
	"ok":    func(context.Context, *embedded.Master) error { return nil },
	"error": func(context.Context, *embedded.Master) error { return errors.New("no table") },
	"panic": func(context.Context, *embedded.Master) error { panic("no table") },
	"exit":  func(context.Context, *embedded.Master) error { os.Exit(3); return nil },
	"goroutine": func(context.Context, *embedded.Master) error {
		go func() { panic("no table") }()
		select {}
	},
	"gives up": func(context.Context, *embedded.Master) error { slog.Error("no table"); os.Exit(1); return nil },
	"fatal":    func(context.Context, *embedded.Master) error { log.Fatal("no table"); return nil },
	"stopped":  signalSelf(syscall.SIGTERM, context.Context.Err),
	"ctrl-c":   signalSelf(syscall.SIGINT, context.Context.Err),
	"service":  signalSelf(syscall.SIGTERM, func(context.Context) error { return nil }),
	"batch":    signalSelf(syscall.SIGTERM, context.Cause),
	"bad stop": signalSelf(syscall.SIGTERM, func(ctx context.Context) error { return errors.Join(ctx.Err(), errors.New("no table")) }),
	"abort":    signalSelf(syscall.SIGABRT, nil),
	"killed":   signalSelf(syscall.SIGKILL, nil),
	"task": func(ctx context.Context, _ *embedded.Master) error {
		return publisher.Do(ctx, func(ctx context.Context) error {
			publisher.Info("waiting")
			<-ctx.Done()
			return nil
		}, "table", "orders")
	},
	"elsewhere":     remoteScenario,
	"refused":       awaitRefusal,
	"stopped twice": stopTwice,
	"patient workers": func(ctx context.Context, m *embedded.Master) error {
		for _, script := range []string{"echo row", "logbraid exec -- echo row", "echo row; exit 7"} {
			cmd := m.Command(ctx, goWorker, "sh", "-c", script)
			cmd.Env = append(cmd.Env, "LOGBRAID_CLOSE_TIMEOUT=1h")
			if err := cmd.Run(); err != nil && cmd.ProcessState.ExitCode() != 7 {
				return err
			}
		}
		return nil
	},
}

const refusedCredentials = "the NATS server refuses the credentials"

// awaitRefusal logs a record, and returns once Close, which under Main only waits for delivery, names the refusal.
func awaitRefusal(ctx context.Context, m *embedded.Master) error {
	publisher.Info("row")
	for {
		if err := m.Close(ctx); err == nil || strings.Contains(err.Error(), refusedCredentials) {
			return nil
		}
	}
}

// signalSelf sends the master a signal, and returns the result once that has ended its context.
func signalSelf(sig syscall.Signal, result func(context.Context) error) func(context.Context, *embedded.Master) error {
	return func(ctx context.Context, _ *embedded.Master) error {
		if err := syscall.Kill(os.Getpid(), sig); err != nil {
			return err
		}
		<-ctx.Done()
		return result(ctx)
	}
}

// stopTwice plays a SIGTERM to the whole job in its worst order: the master and its worker each get the second signal
// after they have handled the first.
func stopTwice(ctx context.Context, m *embedded.Master) error {
	cmd := m.Command(ctx, goWorker, os.Args[0])
	role, roleErr := harness.RoleEnv("main act", "checkpoint")
	cmd.Env = append(cmd.Env, role...)
	_, inErr := cmd.StdinPipe() // a role ends with its stdin
	out, outErr := cmd.StdoutPipe()
	terminate := cmd.Cancel
	cmd.Cancel = func() error { return errors.Join(terminate(), os.WriteFile("forwarded", nil, 0o600)) }
	if err := errors.Join(roleErr, inErr, outErr, cmd.Start()); err != nil {
		return err
	}
	if _, err := out.Read(make([]byte, 1)); err != nil {
		return err
	}
	for range 2 {
		_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
		<-ctx.Done()
	}
	_ = cmd.Wait() // it reports the cancellation
	return os.WriteFile("saved.master", nil, 0o600)
}

// saveCheckpoint is the worker of stopTwice. It saves after the master has forwarded its signal.
func saveCheckpoint(ctx context.Context, _ *publisher.Publisher) error {
	_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
	<-ctx.Done()
	fmt.Println("stopping")
	for range time.Tick(10 * time.Millisecond) {
		if _, err := os.Stat("forwarded"); err == nil {
			break
		}
	}
	return os.WriteFile("saved.worker", nil, 0o600)
}

// beginWork leaves a worker running, for which the master does not wait, and records on their way.
func beginWork(ctx context.Context, m *embedded.Master) error {
	cmd := m.Command(ctx, goWorker, "sh", "-c", `trap "exit 0" TERM; echo up; while kill -0 $PPID; do sleep 0.05; done`)
	cmd.Stderr = io.Discard
	out, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		return err
	}
	_, err = out.Read(make([]byte, 1))
	for row := range 2000 {
		slog.Info("row loaded", "row", row)
	}
	return err
}

func mainScenarioRole(r *harness.Role) error {
	var name string
	if err := r.Spec(&name); err != nil {
		return err
	}
	if name == "checkpoint" {
		publisher.Main(saveCheckpoint)
	}
	embedded.Main(func(ctx context.Context, m *embedded.Master) error {
		if name == "nothing" {
			return nil
		}
		defer m.Close(ctx) // out of habit
		slog.SetDefault(slog.New(publisher.Default().SlogHandler()))
		if os.Getenv("WHEN") == "mid-work" {
			if err := beginWork(ctx, m); err != nil {
				return err
			}
		}
		publisher.Info("last words")
		return mainScenarios[name](ctx, m)
	})
	return nil
}

// remoteScenario calls every method of a master without a collector, and starts a worker in each way.
func remoteScenario(ctx context.Context, m *embedded.Master) error {
	_, noLevels := m.ChangeLevels(ctx, collector.LevelChange{})
	_, noToken := m.JoinToken()
	stats := m.Stats()
	got := fmt.Sprint(errors.Is(noLevels, embedded.ErrNoCollector), errors.Is(noToken, embedded.ErrNoCollector), m.Collector() == nil,
		m.Job()+m.PageURL()+private.Of(m).JoinHint() == "", m.URL() == os.Getenv("LOGBRAID_NATS_URL"), stats.Unconfirmed, !stats.Collector.SinceStart.Complete())
	if got != "true true true true true true true" {
		return errors.New(got)
	}
	const script = `! env | grep hunter2 && grep -q hunter2 "$LOGBRAID_NATS_PASSWORD_FILE" && logbraid exec -- echo by file`
	replaced := m.Command(ctx, "relayed", "sh", "-c", script)
	replaced.Env = os.Environ()
	_, err := m.Command(ctx, "captured", "sh", "-c", script).CombinedOutput()
	plain := exec.Command("sh", "-c", script)
	plain.Env = append(os.Environ(), m.WorkerEnv("plain")...)
	return errors.Join(err, replaced.Run(), plain.Run())
}
