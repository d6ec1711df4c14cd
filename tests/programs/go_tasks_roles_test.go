//go:build integration && unix

package programs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

func init() { roles["go tasks"], roles["go task master"] = goTasksRole, goTaskMasterRole }

// goTasksRole finishes task 15, recovers a panic in task 16, and then ends as its spec says.
func goTasksRole(r *harness.Role) error {
	var ending string
	if err := r.Spec(&ending); err != nil {
		return err
	}
	publisher.Main(func(ctx context.Context, _ *publisher.Publisher) error {
		inTask(ctx, 15, func() {})
		func() {
			defer func() {
				if v := recover(); ending == "printed panic" {
					fmt.Fprintf(os.Stderr, "panic: %v\n\n%s", v, debug.Stack())
				}
			}()
			inTask(ctx, 16, func() { panic("recovered") })
		}()
		endGoTasks(ctx, ending)
		return nil
	})
	return nil
}

func inTask(ctx context.Context, n int, f func()) {
	_ = publisher.Do(ctx, func(context.Context) error { f(); return nil }, "task", n)
}

func sleepForever() { time.Sleep(time.Hour) }

func hangInTask(ctx context.Context, n int) {
	began := make(chan struct{})
	go inTask(ctx, n, func() { close(began); sleepForever() })
	<-began
}

func endGoTasks(ctx context.Context, ending string) {
	raise := func(sig syscall.Signal) { _ = syscall.Kill(os.Getpid(), sig) }
	switch ending {
	case "panic":
		hangInTask(ctx, 18)
		inTask(ctx, 17, func() { panic("bad row") })
	case "panic in a pool":
		hangInTask(ctx, 18)
		go inTask(ctx, 17, func() { panic("bad row") })
		sleepForever()
	case "panic in a helper":
		inTask(ctx, 17, func() { go func() { panic("bad row") }(); sleepForever() })
	case "panic outside", "printed panic":
		panic("bad row")
	case "out of memory":
		inTask(ctx, 17, func() { fmt.Println(len(make([]byte, len(ending)<<44))) })
	case "exit 3":
		inTask(ctx, 17, func() { os.Exit(3) })
	case "exit 0":
		inTask(ctx, 17, func() { os.Exit(0) })
	case "KILL":
		inTask(ctx, 17, func() { raise(syscall.SIGKILL); sleepForever() })
	case "TERM":
		inTask(ctx, 17, func() {
			for range time.Tick(50 * time.Millisecond) { // at first, a repeated signal counts as the same request
				raise(syscall.SIGTERM)
			}
		})
	case "Ctrl-C":
		hangInTask(ctx, 17)
		inTask(ctx, 18, func() { raise(syscall.SIGINT); <-ctx.Done() })
	case "time limit", "sibling":
		hangInTask(ctx, 17)
		inTask(ctx, 18, func() { _ = os.WriteFile("hung", nil, 0o600); <-ctx.Done() })
	}
}

type taskMasterSpec struct{ Way, Ending string }

// goTaskMasterRole runs goTasksRole as a worker. SIGTERM stops that, in the ending "sibling" after another has failed.
func goTaskMasterRole(r *harness.Role) error {
	var spec taskMasterSpec
	err := r.Spec(&spec)
	role, errEnv := harness.RoleEnv("go tasks", spec.Ending)
	if err := errors.Join(err, errEnv); err != nil {
		return err
	}
	run := func(signalled context.Context, m *embedded.Master) error {
		ctx, stop := context.WithCancel(context.Background())
		context.AfterFunc(signalled, func() {
			if spec.Ending == "sibling" {
				_ = m.Command(ctx, "w2", "false").Run()
			}
			stop()
		})
		cmd := m.Command(ctx, "w1", os.Args[0])
		cmd.Env, cmd.Stdin = append(cmd.Env, role...), os.Stdin
		switch spec.Way {
		case "own stderr":
			cmd.Stderr = os.Stderr
		case "own streams":
			cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		case "WorkerEnv", "no Exited":
			plain := exec.CommandContext(ctx, os.Args[0])
			plain.Env, plain.Stdin = append(m.WorkerEnv("w1"), role...), os.Stdin
			plain.Cancel = func() error { return plain.Process.Signal(syscall.SIGTERM) }
			_ = plain.Run()
			if spec.Way == "WorkerEnv" {
				m.Exited("w1", plain.ProcessState)
			}
			return nil
		}
		_ = cmd.Run()
		return nil
	}
	if spec.Way != "NoRelay" {
		embedded.Main(run)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	m, err := embedded.Start(ctx, embedded.Config{Dir: "logs", NoRelay: true})
	if err != nil {
		return err
	}
	return errors.Join(run(ctx, m), m.Close(ctx))
}

func init() { roles["master's tasks"] = masterTasksRole }

// masterTasksRole is a master whose own tasks end as its spec says.
func masterTasksRole(r *harness.Role) error {
	var ending string
	if err := r.Spec(&ending); err != nil {
		return err
	}
	embedded.Main(func(ctx context.Context, _ *embedded.Master) error {
		endGoTasks(ctx, ending)
		return nil
	})
	return nil
}
