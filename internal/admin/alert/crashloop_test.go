package alert

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/jobfile"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// crash logs an error and a failed exit of the worker w1.
func (s *scene) crash() {
	s.worker = "w1"
	s.logError("no such table")
	s.exit()
}

func (s *scene) exit() { s.ending(record.Error, wire.MsgWorkerFailed, "w1", `,"exit_status":1`) }

// crashLoop crashes n times, 20 seconds apart.
func (s *scene) crashLoop(n int) {
	for range n {
		s.crash()
		time.Sleep(20 * time.Second)
	}
}

// startJobOf makes the further records those of a new job.
func (s *scene) startJobOf(command string) {
	time.Sleep(time.Second)
	s.job = wire.NewRunID()
	testutil.Must(s.t, jobfile.SaveJoinedJob(s.t.Context(), s.dir, s.job, slog.String("command", command)))
}

// wantIncidents checks the kinds and apps of the open incidents.
func (s *scene) wantIncidents(want string) {
	s.t.Helper()
	var got []string
	for _, i := range s.alerter.Incidents() {
		got = append(got, fmt.Sprintf("%s of %s: %d", i.Kind, i.App, i.Hourly+uint64(i.Deaths)))
	}
	if strings.Join(got, ", ") != want {
		s.t.Errorf("got the incidents %q, want %q", got, want)
	}
}

const (
	exitAndCause = "worker failed exit_status=1 | ERROR logbraid[w1] | "
	loopOver     = "shop: crash loop over: "
	notReturned  = "shop: has not returned after a crash loop: "
)

func TestCrashLoops(t *testing.T) {
	playScenesBetweenTicks(t, map[string]func(*scene){
		"an all-clear resets the pause": func(s *scene) {
			s.crashLoop(30)
			s.wantAlerts("new error", "crash loop, 7 more deaths: "+exitAndCause+"the last at 00:03:20Z | its last error: no such table", "more deaths")
			s.wantIncidents("crash loop of shop: 30")
			s.log(record.Info, "started")
			s.kill()
			s.wantAfter(9*time.Minute, "more deaths")
			s.wantAfter(2*time.Minute, loopOver+exitAndCause+"30 deaths, the last at 00:10:40Z | its last error: no such table")
			s.wantIncidents("")
			s.wantAfter(10 * time.Minute)
			s.crash()
			s.wantAfter(15*time.Second, "shop: another death: "+exitAndCause+"at 00:32:00Z | its last error: no such table")
		},
		"an app that stays away keeps its pause": func(s *scene) {
			s.crashLoop(45)
			s.takeAlerts()
			s.wantAfter(11*time.Minute, notReturned+exitAndCause+"45 deaths")
			s.wantIncidents("")
			s.crash()
			s.wantAfter(3 * time.Minute)
			s.wantAfter(2*time.Minute, "another death")
		},
		"slow deaths are no loop": func(s *scene) {
			for range 3 {
				s.crash()
				time.Sleep(8 * time.Minute)
				s.wantIncidents("")
			}
			s.wantAfter(5*time.Minute, "new error", "another death", "another death")
		},
		"an outage delays the end": func(s *scene) {
			s.crashLoop(3)
			s.log(record.Info, "started")
			s.beginOutage()
			s.wantAfter(20*time.Minute, "new error", "not arriving", "more deaths")
			s.endOutage()
			s.wantAfter(2*time.Minute, "can arrive again", loopOver)
		},
		"records that the file does not get count too": func(s *scene) {
			s.crashLoop(3)
			time.Sleep(time.Minute)
			s.logDebug("shop")
			s.wantAfter(11*time.Minute, "new error", "more deaths", loopOver)
		},
		"the next process logs before the death is noticed": func(s *scene) {
			s.vanish("R1", "R2", "R3")
			s.run, s.recordAge = "R4", 10*time.Second
			s.log(record.Info, "started")
			s.wantAfter(11*time.Minute, "vanished", loopOver+"worker vanished")
		},
		"the records of dead processes are no return": func(s *scene) {
			s.vanish("R1", "R2", "R3")
			s.wantAfter(11*time.Minute, "vanished", notReturned+"worker vanished")
		},
		"a supervisor restarts the job": func(s *scene) {
			for _, first := range []string{"new error", "2 more deaths"} {
				for range 3 {
					s.startJobOf("./shop")
					s.crash()
				}
				s.startJobOf("./shop")
				s.log(record.Info, "started")
				s.wantAfter(20*time.Minute, first, loopOver)
			}
		},
		"a job fails in each run as it did before": func(s *scene) {
			for range 3 {
				s.startJobOf("./trials")
				s.crashLoop(3)
				s.log(record.Info, "done")
				time.Sleep(12 * time.Minute)
			}
			s.wantAlerts("new error", "more deaths", loopOver)
		},
		"a supervisor's loop follows a single death": func(s *scene) {
			s.startJobOf("./shop")
			s.crash()
			s.wantAfter(20*time.Minute, "new error")
			for range 3 {
				s.startJobOf("./shop")
				s.crash()
			}
			s.startJobOf("./shop")
			s.log(record.Info, "started")
			s.wantAfter(11*time.Minute, loopOver+exitAndCause+"3 deaths")
		},
		"a job ends each run with its deaths": func(s *scene) {
			for range 3 {
				s.startJobOf("./trials")
				s.crashLoop(3)
				time.Sleep(12 * time.Minute)
			}
			s.wantAlerts("new error", "more deaths", notReturned)
		},
		"the end of a loop leaves another app's death": func(s *scene) {
			for i := range 20 {
				s.vanish(fmt.Sprint("R", i))
				time.Sleep(45 * time.Second)
			}
			time.Sleep(time.Minute)
			s.takeAlerts()
			s.log(record.Info, "started")
			s.ending(record.Warn, wire.MsgVanished, wire.CollectorWorkerName, `,"of_app":"mail","of_worker":"w1","of_run":"M"`)
			s.wantAfter(11*time.Minute, loopOver+wire.MsgVanished+" | 20 deaths", "mail: ")
		},
		"a warning is the cause if there is no error": func(s *scene) {
			s.worker = "w1"
			s.log(record.Warn, "permission denied")
			s.exit()
			s.wantAfter(3*time.Minute, "new warning")
			s.worker = "w1"
			s.log(record.Warn, "permission denied")
			s.exit()
			s.wantAfter(5*time.Minute, "| its last warning: permission denied")
			s.worker = "w1"
			s.logError("no such table")
			time.Sleep(time.Second)
			s.log(record.Warn, "shutting down")
			s.exit()
			s.wantAfter(time.Minute, "| its last error: no such table")
		},
		"a panic is the cause of the exit that follows it": func(s *scene) {
			for i := range 3 {
				run := fmt.Sprint("R", i)
				s.logger, s.worker, s.run = wire.OwnLogger, "w1", run
				s.log(record.Fatal, "panic: nil map")
				s.ending(record.Error, wire.MsgWorkerFailed, "w1", `,"exit_status":2`)
				time.Sleep(20 * time.Second)
			}
			s.wantAfter(11*time.Minute, "new error", "| its last error: panic: nil map", "| its last error: panic: nil map")
		},
		"the third loop of a day names a cause that is still known": func(s *scene) {
			for range 2 {
				s.crash()
				s.wantAfter(2*time.Hour, "no such table | ERROR")
			}
			s.crash()
			s.wantAfter(time.Minute, "shop: error is back: "+exitAndCause+"its last error: no such table")
		},
		"a loop that outlasts its mute names its cause": func(s *scene) {
			s.crash()
			s.wantAfter(time.Minute, "new error")
			s.mute(s.group("worker failed"), 90*time.Second)
			s.crashLoop(6)
			s.wantAlerts("goes on after its mute: " + exitAndCause + "6 records since its last alert | its last error: no such table")
		},
		"a muted loop is silent, and still listed": func(s *scene) {
			s.crash()
			s.wantAfter(time.Minute, "new error")
			s.mute(s.group("worker failed"), time.Hour)
			s.crashLoop(5)
			s.wantIncidents("crash loop of shop: 6")
			s.wantAfter(11 * time.Minute)
			s.wantIncidents("")
		},
		"a surge is listed while it is open": func(s *scene) {
			s.becomeKnown()
			s.failFor(time.Minute, 100)
			s.wantIncidents("surge of shop: 6000")
			s.wantAfter(16*time.Minute, "surge at", "surge over")
			s.wantIncidents("")
		},
	}, func(*fakeCollector) {})
}

// vanish lets each run log a record, and then vanish.
func (s *scene) vanish(runs ...string) {
	for _, run := range runs {
		s.run = run
		s.log(record.Info, "started")
		time.Sleep(time.Second)
		s.ending(record.Warn, wire.MsgVanished, wire.CollectorWorkerName, `,"of_app":"shop","of_worker":"w1","of_run":"`+run+`"`)
	}
}
