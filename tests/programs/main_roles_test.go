//go:build unix

package programs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

var mainActs = map[string]func(context.Context, *embedded.Master) error{
	"ok":    func(context.Context, *embedded.Master) error { return nil },
	"error": func(context.Context, *embedded.Master) error { return errors.New("no table") },
	"panic": func(context.Context, *embedded.Master) error { panic("no table") },
	"exit":  func(context.Context, *embedded.Master) error { os.Exit(3); return nil },
	"goroutine": func(context.Context, *embedded.Master) error {
		go func() { panic("no table") }()
		select {}
	},
	"stopped": func(ctx context.Context, m *embedded.Master) error { // it does not wait for its worker
		if err := m.Command(ctx, "w2", "sh", "-c", "echo waiting; exec sleep 1000").Start(); err != nil {
			return err
		}
		<-ctx.Done()
		return ctx.Err()
	},
	"task": func(ctx context.Context, _ *embedded.Master) error {
		return publisher.Do(ctx, func(ctx context.Context) error {
			publisher.Info("waiting")
			<-ctx.Done()
			return nil
		}, "table", "orders")
	},
	"elsewhere": actElsewhere,
}

func playMainAct(r *harness.Role) error {
	var name string
	if err := r.Spec(&name); err != nil {
		return err
	}
	embedded.Main(func(ctx context.Context, m *embedded.Master) error {
		if name == "nothing" {
			return nil
		}
		defer m.Close(ctx) // out of habit
		publisher.Info("last words")
		return mainActs[name](ctx, m)
	})
	return nil
}

// actElsewhere calls every method of a master without a collector, and starts a worker in each way.
func actElsewhere(ctx context.Context, m *embedded.Master) error {
	_, noLevels := m.ChangeLevels(ctx, collector.LevelChange{})
	_, noToken := m.JoinToken()
	stats := m.Stats()
	got := fmt.Sprint(errors.Is(noLevels, embedded.ErrNoCollector), errors.Is(noToken, embedded.ErrNoCollector), m.Collector() == nil,
		m.Job()+m.PageURL()+m.JoinHint() == "", m.URL() == os.Getenv("LOGBRAID_NATS_URL"), stats.Unconfirmed, !stats.Collector.SinceStart.Complete())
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
