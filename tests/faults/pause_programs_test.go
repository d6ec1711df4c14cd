//go:build unix

package faults

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// These are the jobs of TestPausedJob. Each has the workers w1 and w2, which do the same, except that w2 fails at the end. They
// report where they are by creating marks in the working directory, and wait for gates, which are files that the test creates:
//
//	NAME.started, with the PID   then it connects
//	NAME.at-flood                at the gate "flood"
//	NAME.in-flood                logs several times what its buffer holds
//	NAME.at-close                at the gate "close"
//	NAME.in-close                has logged its last records, and closes
//	close-failed                 if that returns an error
const (
	floodRows = 1500
	lastRows  = 20
	rowBytes  = 1000
)

// runPausedProgram runs the program that the first argument names, if any, and exits. These are not roles, since a master's
// workers have no standard input.
func runPausedProgram() {
	if len(os.Args) < 2 {
		return
	}
	switch os.Args[1] {
	case "paused-master":
		embedded.Main(pausedMaster)
	case "paused-worker":
		name := os.Getenv("LOGBRAID_WORKER")
		leaveMark(name + ".started")
		if err := pausedWorker(context.Background(), name); err != nil {
			panic(err)
		}
		os.Exit(map[string]int{"w2": 3}[name])
	case "paused-service":
		pausedService()
		os.Exit(0)
	}
}

func leaveMark(name string) {
	pid := strconv.Itoa(os.Getpid())
	temp := name + "." + pid // both workers may leave the mark close-failed
	if err := errors.Join(os.WriteFile(temp, []byte(pid), 0o600), os.Rename(temp, name)); err != nil {
		panic(err)
	}
}

func awaitFile(name string) {
	for _, err := os.Stat(name); err != nil; _, err = os.Stat(name) {
		time.Sleep(5 * time.Millisecond)
	}
}

func pausedWorker(ctx context.Context, name string) error {
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	log, text := slog.New(pub.SlogHandler()), strings.Repeat("x", rowBytes)
	logRows := func(from, to int) {
		for n := from; n < to; n++ {
			log.Info("row", "who", name, "n", n, "text", text)
		}
	}
	fmt.Println("printed first")
	logRows(0, 1)
	if err := pub.Flush(ctx); err != nil {
		return err
	}
	leaveMark(name + ".at-flood")
	awaitFile("flood")
	leaveMark(name + ".in-flood")
	logRows(1, floodRows)
	if err := pub.Flush(ctx); err != nil {
		return err
	}
	leaveMark(name + ".at-close")
	awaitFile("close")
	logRows(floodRows, floodRows+lastRows)
	fmt.Println("printed last")
	leaveMark(name + ".in-close")
	if pub.Close(ctx) != nil {
		leaveMark("close-failed")
	}
	return nil
}

// pausedMaster also has a service, which it stops after the workers. That cleans up until the gate "end" opens.
func pausedMaster(ctx context.Context, m *embedded.Master) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	pub, err := m.Publisher("master")
	if err != nil {
		return err
	}
	serviceCtx, stopService := context.WithCancel(ctx)
	defer stopService()
	service := m.Command(serviceCtx, "service", self, "paused-service")
	service.WaitDelay, err = time.ParseDuration(os.Getenv("LOGBRAID_CLOSE_TIMEOUT"))
	if err != nil {
		return err
	}
	var answer bytes.Buffer
	service.Stdout = &answer
	var workers errgroup.Group
	workers.Go(service.Start)
	workers.Go(m.Command(ctx, "w1", self, "paused-worker").Run)
	workers.Go(m.Command(ctx, "w2", self, "paused-worker").Run)
	err = workers.Wait()
	awaitFile("service.started")
	stopService()
	_, failed := errors.AsType[*exec.ExitError](service.Wait())
	slog.New(pub.SlogHandler()).Info(fmt.Sprintf("the service has answered %q; failed: %v", answer.String(), failed))
	return err
}

func pausedService() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	leaveMark("service.started")
	<-ctx.Done()
	leaveMark("service.stopping")
	awaitFile("end")
	fmt.Print("cleaned up")
}
