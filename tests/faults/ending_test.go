//go:build unix

package faults

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// programs are this package's additional roles.
var programs = map[string]harness.RoleFunc{"program": programMain, "forker": forkerMain, "analyst": analystMain}

// A programSpec describes how much a program logs and how it then ends.
type programSpec struct {
	Ledger  string
	Records int    // 0: until it is killed
	End     string // see programMain
}

// programMain is a program that uses publisher.Main.
func programMain(r *harness.Role) error {
	var spec programSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	publisher.Main(func(ctx context.Context, pub *publisher.Publisher) error {
		log, err := harness.NewLedgerPublisher(pub, spec.Ledger)
		if err != nil {
			return err
		}
		r.Ready(nil)
		for logged := 0; (spec.Records == 0 || logged < spec.Records) && ctx.Err() == nil; logged += 20 {
			if err := log.LogRows(20, 0); err != nil {
				panic(err)
			}
			if spec.Records == 0 {
				time.Sleep(time.Millisecond)
			}
		}
		if ctx.Err() != nil {
			return nil
		}
		r.Send("logged", spec.Records)
		switch spec.End {
		case "panic":
			panic("the end")
		case "panic of a goroutine":
			go panic("the end")
			select {}
		case "concurrent map writes":
			raceOnMap()
		case "os.Exit":
			os.Exit(3)
		case "runtime.Goexit":
			runtime.Goexit()
		}
		<-r.Stopped()
		return nil
	})
	return nil
}

// raceOnMap never returns: the runtime ends the process when it sees two goroutines write to a map.
func raceOnMap() {
	m := map[int]int{}
	for range 4 {
		go func() {
			for i := 0; ; i++ {
				m[i%8] = i
			}
		}()
	}
	select {}
}

// program starts a program and waits until it is ready. If before is not nil, it is called after the master has supplied the
// environment and before the program starts.
func program(r *harness.Rig, name string, spec programSpec, before func(), more ...string) *harness.Process {
	r.T.Helper()
	spec.Ledger = r.Ledgers
	command := harness.Command{Name: name, Role: "program", Spec: spec}
	r.Env(name, more...)(&command)
	if before != nil {
		before()
	}
	p := harness.Start(r.T, command)
	p.WaitReady(nil)
	return p
}

// A program ends by a panic, os.Exit or runtime.Goexit right after its last log call. The master is paused until then, so
// nothing has been delivered. Every record must still arrive, and a panic becomes a record with its text.
func TestAbruptExitLosesNoRecord(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, endings)
}

func endings(t *testing.T, delivery string) {
	for _, test := range []struct {
		end       string
		code      int
		fatalText string // expected in a record of level fatal
	}{
		{"panic", 2, "the end"},
		{"panic of a goroutine", 2, "the end"},
		// The line "fatal error: concurrent map writes" is not captured: the Go runtime prints it before it switches to the
		// crash output.
		{"concurrent map writes", 2, "fatal error: concurrent use of a map in "},
		{"os.Exit", 3, ""},
		{"runtime.Goexit", -1, ""},
	} {
		t.Run(test.end, func(t *testing.T) {
			t.Parallel()
			if harness.Race && test.end == "concurrent map writes" {
				t.Skip("the race detector ends the process in its own way")
			}
			r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery})
			p := program(r, "w1", programSpec{Records: 1000, End: test.end}, r.Master.Pause)
			p.WaitLine("logged")
			r.Master.Continue()
			if test.code == -1 { // its other goroutines keep running
				harness.Until(t, "the records to be flushed", func() bool { return len(r.Lines(`"msg":"row"`)) == 1000 })
				p.Kill()
			} else if code := p.Wait(); code != test.code {
				t.Errorf("exit code %d\n%s", code, p.Output())
			}
			r.WaitDrained()
			if test.fatalText != "" {
				harness.Until(t, "the record of the end", func() bool { return len(r.Lines(`"level":"fatal"`)) > 0 })
				if all := strings.Join(r.Lines(`"level":"fatal"`), ""); !strings.Contains(all, test.fatalText) || !strings.Contains(all, `"stack":"`) || strings.Count(all, "\n") != 1 {
					t.Errorf("the record of the end: %s", all)
				}
			}
			r.Check()
		})
	}
}

// A program gets a storm of signals while it logs. The first asks it to stop, and the second kills it. Its buffer file keeps
// the records that it could not flush.
func TestSignalStorm(t *testing.T) { harness.EachDelivery(t, signalStorm) }

func signalStorm(t *testing.T, delivery string) {
	r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery})
	for _, storm := range [][]syscall.Signal{
		{syscall.SIGTERM}, {syscall.SIGINT}, {syscall.SIGHUP}, {syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP},
	} {
		if len(storm) == 1 && signal.Ignored(storm[0]) {
			t.Logf("not tried: this test was started with %v ignored, as nohup and background jobs are, and so are its children", storm[0])
			continue
		}
		p := program(r, "w1", programSpec{}, nil)
		before := r.LedgerBytes()
		harness.Until(t, "the program to log", func() bool { return r.LedgerBytes() > before+5000 })
		for i := 0; i < 200 && !p.Exited(); i++ {
			p.Signal(storm[i%len(storm)])
		}
		p.Wait()
		if ws := p.ProcessState().Sys().(syscall.WaitStatus); !ws.Signaled() && ws.ExitStatus() != 0 {
			t.Errorf("%v: ended with %v\n%s", storm, p.State(), p.Output())
		}
	}
	r.WaitDrained()
	r.Check()
}

// One SIGTERM while the master is paused: the flush times out, and the buffer file keeps the remaining records.
func TestSignalFlushTimesOut(t *testing.T) { harness.EachDelivery(t, flushLimit) }

func flushLimit(t *testing.T, delivery string) {
	r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery})
	p := program(r, "w1", programSpec{Records: 2000}, nil, "LOGBRAID_CLOSE_TIMEOUT=500ms")
	p.WaitLine("logged")
	q := program(r, "w2", programSpec{}, nil, "LOGBRAID_CLOSE_TIMEOUT=500ms")
	r.Master.Pause()
	before := r.LedgerBytes()
	harness.Until(t, "the program to log into its buffer", func() bool { return r.LedgerBytes() > before+5000 })
	q.Signal(syscall.SIGTERM)
	if code := q.Wait(); code != 0 {
		t.Errorf("exit code %d\n%s", code, q.Output())
	}
	r.Master.Continue()
	p.Kill()
	r.WaitDrained()
	r.Check()
}
