//go:build integration && unix

package programs

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

var roles = map[string]harness.RoleFunc{"go master": goMasterRole, "go main": goMainRole, "main act": mainScenarioRole, "go worker": goWorkerRole}

// goMasterRole runs the command of its spec under embedded.FromEnv. SIGTERM stops the command by its context.
func goMasterRole(r *harness.Role) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	m, err := embedded.FromEnv(ctx)
	if err != nil {
		return err
	}
	defer m.Close(ctx)
	return runSpec(ctx, m, r)
}

func goMainRole(r *harness.Role) error {
	embedded.Main(func(ctx context.Context, m *embedded.Master) error { return runSpec(ctx, m, r) })
	return nil
}

// goWorker is the name of a Go master's worker. A wrapper around the master has w1.
const goWorker = "w2"

func runSpec(ctx context.Context, m *embedded.Master, r *harness.Role) error {
	var command []string
	if err := r.Spec(&command); err != nil {
		return err
	}
	// A host program may change its directory at any time.
	if dir := os.Getenv("MOVE_TO"); dir != "" {
		if err := os.Chdir(dir); err != nil {
			return err
		}
	}
	cmd := m.Command(ctx, goWorker, command[0], command[1:]...)
	if _, err := cmd.StdinPipe(); err != nil { // it ends with this process
		return err
	}
	return cmd.Run()
}

func goWorkerRole(*harness.Role) error {
	publisher.Main(func(_ context.Context, pub *publisher.Publisher) error { return serveOrders(pub.Logger("")) })
	return nil
}

func init() {
	roles["lone worker"] = loneWorkerRole
	roles["direct worker"] = directWorkerRole
}

// directWorkerRole takes orders through the function that its spec names.
func directWorkerRole(r *harness.Role) error {
	var function string
	if err := r.Spec(&function); err != nil {
		return err
	}
	open := func() (*publisher.Publisher, error) { return publisher.FromEnv() }
	switch function {
	case "publisher.Main":
		return goWorkerRole(r)
	case "publisher.New":
		open = func() (*publisher.Publisher, error) {
			timeout, _ := time.ParseDuration(os.Getenv("LOGBRAID_CLOSE_TIMEOUT"))
			return publisher.New(publisher.Config{App: "etl", NATS: natsserver.Config{URL: os.Getenv("LOGBRAID_NATS_URL")}, CloseTimeout: timeout})
		}
	}
	pub, err := open()
	if err != nil {
		return err
	}
	return errors.Join(serveOrders(pub.Logger("")), pub.Close(context.Background()))
}

// loneWorkerRole ends in the way that its spec names, or takes orders. Unlike goWorkerRole it does that in a task.
func loneWorkerRole(r *harness.Role) error {
	var ending string
	if err := r.Spec(&ending); err != nil {
		return err
	}
	if ending == "unclosed" || ending == "abandoned" { // without Main
		if _, err := publisher.FromEnv(); err != nil { // so a Close is due
			return err
		}
		publisher.Info("last words of " + ending)
		inTask(context.Background(), 16, func() {})
		if ending == "abandoned" {
			hangInTask(context.Background(), 17)
		}
		return nil
	}
	publisher.Main(func(ctx context.Context, pub *publisher.Publisher) (err error) {
		if ending == "orders" {
			inTask(ctx, 17, func() { err = serveOrders(pub.Logger("")) })
			return err
		}
		publisher.Info("last words of " + ending)
		return endLoneWorker(ctx, ending)
	})
	return nil
}

func endLoneWorker(ctx context.Context, ending string) error {
	switch ending {
	case "ok":
		return nil
	case "exception":
		return errors.New("bad row")
	case "code":
		os.Exit(7)
	case "panic":
		inTask(ctx, 17, func() { panic("bad row") })
	case "goroutine":
		go inTask(ctx, 17, func() { panic("bad row") })
	case "runtime":
		inTask(ctx, 17, new(sync.Mutex).Unlock)
	case "signal":
		_ = syscall.Kill(os.Getpid(), syscall.SIGSEGV)
	case "memory":
		fmt.Println(len(bytes.Repeat([]byte("x"), 1<<30)))
	default:
		hangInTask(ctx, 17)
		_ = os.WriteFile(ending+".up", nil, 0o600)
	}
	<-ctx.Done()
	return ctx.Err()
}

// serveOrders is controlledProgram in Go. The order "task N" runs a task to its end.
func serveOrders(log *publisher.Logger) error {
	orders, err := os.Open(os.Getenv("ORDERS"))
	if err != nil {
		return err
	}
	defer orders.Close()
	for lines := bufio.NewScanner(orders); err == nil && lines.Scan(); {
		var order string
		var from, to int
		fmt.Sscan(lines.Text(), &order, &from, &to)
		switch order {
		case "rows":
			for n := from; n <= to; n++ {
				log.Info(fmt.Sprintf("row %d %01000d", n, 0))
			}
		case "fail":
			log.Error("table is missing")
		case "task":
			inTask(context.Background(), from, func() {})
		case "move":
			err = os.Chdir("moved")
		}
		if err == nil {
			err = os.WriteFile(orders.Name()+".done", []byte(lines.Text()+"\n"), 0o600)
		}
	}
	return err
}
