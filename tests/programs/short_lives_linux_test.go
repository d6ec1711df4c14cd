//go:build integration

package programs

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/delay"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() { roles["short life"] = shortLifeRole }

// shortLifeRole logs one record, and fails as $ENDING says. So do shortPython and shortShell.
func shortLifeRole(*harness.Role) error {
	publisher.Main(func(_ context.Context, pub *publisher.Publisher) error {
		slog.SetDefault(slog.New(pub.SlogHandler()))
		logError := func() { slog.Error("no database") }
		if os.Getenv("PROGRAM") == "logrus" {
			pub.InstallLogrus(nil)
			logError = func() { logrus.Error("no database") }
			logrus.Info("starting")
		} else {
			slog.Info("starting")
		}
		switch os.Getenv("ENDING") {
		case "error":
			logError()
			os.Exit(1)
		case "panic":
			go panic("no database") // out of Main's reach
		case "kill":
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		}
		select {}
	})
	return nil
}

const shortPython = `
import logging, os, sys
import logbraid
logbraid.setup_logging()
logging.info("starting")
if os.environ["ENDING"] == "error":
    logging.error("no database")
    sys.exit(1)
if os.environ["ENDING"] == "panic":
    raise RuntimeError("no database")
os.kill(os.getpid(), 9)
`

const shortShell = `
echo starting
case $ENDING in
error) echo 'level=error msg="no database"' >&2; exit 1 ;;
panic) printf 'panic: no database\n\ngoroutine 1 [running]:\nmain.main()\n\t/main.go:4 +0x25\n' >&2; exit 2 ;;
kill) kill -9 $$ ;;
esac
`

// sendToCollector starts a server at a distance and a collector, and gives the job's programs a buffer directory.
func (j *job) sendToCollector(roundTrip time.Duration) {
	r := harness.External(j.T, harness.CollectorSpec{Dir: j.path("logs")})
	proxy := testutil.Value(delay.Listen(r.Server.Addr(), roundTrip))
	j.Cleanup(func() { proxy.Close() })
	j.env = append(j.env, "LOGBRAID_NATS_URL=nats://"+proxy.Addr().String(), "LOGBRAID_BUFFER_DIR="+j.path("buffer"))
}

// startWait is how long a start waits for the buffers of dead workers. One that takes less has delivered them.
const startWait = time.Second

// A program fails as it starts, again and again. No other process drains its buffers meanwhile.
func TestShortLivesLeaveTheirCause(t *testing.T) {
	t.Parallel()
	sample := []string{"slog/error/0s", "logrus/panic/0s"}
	for _, program := range []string{"slog", "logrus", "Python", "exec"} {
		for _, ending := range []string{"error", "panic", "kill"} {
			for _, roundTrip := range []time.Duration{0, 50 * time.Millisecond} {
				name := fmt.Sprintf("%s/%s/%v", program, ending, roundTrip)
				t.Run(name, func(t *testing.T) {
					if !slices.Contains(sample, name) {
						long.Full(t)
					}
					j := newScript(t).withEnv("PROGRAM="+program, "ENDING="+ending)
					j.sendToCollector(roundTrip)
					j.checkShortLives(program, ending)
				})
			}
		}
	}
}

func (j *job) checkShortLives(program, ending string) {
	const lives = 10
	cause := "no database"
	if ending == "kill" {
		cause = map[string]string{"slog": "worker died", "logrus": "worker died", "Python": "died", "exec": "SIGKILL"}[program]
	}
	causesOf := func(life int) int {
		return len(slices.DeleteFunc(j.log(), func(r record) bool {
			return r.Level == "info" || !r.has(cause) || !r.has(fmt.Sprintf(`"life":%d,`, life))
		}))
	}
	expectCausesBefore := func(end int, when string) {
		for life := range end {
			if got := causesOf(life); got != 1 {
				j.Fatalf("%s: got %d records with %q for life %d, want 1:\n%v", when, got, cause, life, j.log())
			}
		}
	}
	for life := range lives {
		began := time.Now()
		j.withEnv(fmt.Sprint("LOGBRAID_FIELDS=life=", life)).liveOnce(program)
		switch took := time.Since(began); {
		case program == "Python" || program == "exec": // a relay or wrapper outlives the program
			harness.Until(j.T, fmt.Sprint("the cause of life ", life), func() bool { return causesOf(life) > 0 })
		case took < startWait:
			expectCausesBefore(life, fmt.Sprint("after life ", life))
		default:
			j.Logf("life %d took %v, so it may have left buffers to a later one", life, took)
		}
	}
	j.awaitBuffersReleased("buffer")
	j.shell("logbraid drain buffer")
	expectCausesBefore(lives, "after a drain")
}

func (j *job) liveOnce(program string) {
	command := harness.Command{Env: j.env, Dir: j.dir}
	switch program {
	case "Python":
		j.write("main.py", shortPython)
		command.Args = []string{j.python("sys"), "main.py"}
	case "exec":
		command.Args = []string{harness.Program(j.T, "logbraid"), "exec", "--", "sh", "-c", shortShell}
	default:
		command.Role = "short life"
	}
	if p := harness.Start(j.T, command); p.Wait() == 0 {
		j.Fatalf("the program has not failed:\n%s", p.Output())
	}
}
