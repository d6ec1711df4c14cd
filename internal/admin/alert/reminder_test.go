package alert

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// work takes the place of the Alerter's goroutine until no alert is due, so that a test can skip the quiet hours.
func work(a *Alerter) {
	for a.tick(); len(a.watcher.dueLines()) > 0; a.tick() {
		time.Sleep(groupWait)
	}
}

// logIn logs a record of the i-th group.
func (l *fakeCollector) logIn(i int, level record.Level) {
	l.logger = fmt.Sprint("module", i)
	l.log(level, fmt.Sprintf("task_%c%c cannot reach the warehouse in the north", 'g'+i/20, 'g'+i%20))
}

// Each error begins at another hour, so that their days would end at different times.
func TestSteadyErrorsShareOneReminderADay(t *testing.T) {
	long.Costly(t)
	for _, errors := range []int{20, 60} {
		t.Run(fmt.Sprint(errors), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				l := newFakeCollector(t)
				l.pageURL = "https://a.test/"
				a := newAlerter(l.config(), l.receive)
				defer a.Close()
				var reminders []string
				for hour := range 7 * 24 {
					for i := range errors {
						if i%20 <= hour {
							l.logIn(i, record.Error)
						}
					}
					l.logIn(errors, record.Warn)
					work(a)
					for _, m := range l.takeAlerts() {
						if strings.Contains(m, "still failing") {
							reminders = append(reminders, m)
						}
					}
					time.Sleep(time.Hour)
				}
				if len(reminders) != 6 {
					t.Errorf("got %d reminders in a week, want 6", len(reminders))
				}
				for _, m := range reminders {
					named := len(groupID.FindAllString(m, -1))
					if _, rest, ok := strings.Cut(m, restHeadline); ok {
						ids, _, _ := strings.Cut(rest, "\n")
						named += len(strings.Fields(ids))
					}
					if named != errors || len(m) > maxMessageLen {
						t.Errorf("got %d groups in %d bytes, want %d in at most %d:\n%s", named, len(m), errors, maxMessageLen, m)
					}
				}
			})
		})
	}
}

func TestReminderListsWhatHasOccurredSinceItWasNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeCollector(t)
		a := newAlerter(l.config(), l.receive)
		defer a.Close()
		logAll := func(messages ...string) {
			for _, msg := range messages {
				l.logError("%s", msg)
			}
			work(a)
		}
		logAll("disk full", "it is muted", "no route to host", "that was resolved", "only once")
		l.wantAlerts("new error")
		logAll("no route to host", "that was resolved")
		l.mute(l.group("muted"), year)
		l.resolve(l.group("resolved"))
		for range 48 {
			time.Sleep(30 * time.Minute)
			logAll("disk full", "it is muted")
		}
		l.wantAlerts("shop: still failing: disk full | 48 x, last 00:00:10Z\n" +
			"shop: still failing: no route to host | 1 x, last 01-01 00:00Z\n" +
			"to stop the alerts of one: logbraid mute ID --for 7d --dir ")
	})
}

// A modelError is what the user can expect of one error.
type modelError struct {
	group      *groups.Group
	isHourly   bool
	namedAt    time.Time // or resolved
	mutedUntil time.Time // zero once the error was named after that
	isResolved bool
	mustAlert  bool
}

func (e *modelError) isMuted() bool { return time.Now().Before(e.mutedUntil) }

func (e *modelError) occur() {
	e.mustAlert = !e.isMuted() && (e.mustAlert || e.isResolved || !e.mutedUntil.IsZero())
	e.isResolved = false
}

// check takes the messages of one step.
func (e *modelError) check(t *testing.T, messages string) {
	t.Helper()
	isNamed := strings.Contains(messages, e.group.ID)
	isRepeat := false
	for line := range strings.Lines(messages) {
		isRepeat = isRepeat || strings.Contains(line, e.group.ID) && strings.Contains(line, " after it")
	}
	if isNamed && e.isMuted() || !isNamed && e.mustAlert || isRepeat && !e.mustAlert {
		t.Fatalf("at %v: got the messages %q for %s: %+v", time.Now(), messages, e.group.ID, e)
	}
	if isNamed {
		*e = modelError{group: e.group, isHourly: e.isHourly, namedAt: time.Now(), isResolved: e.isResolved}
	}
	if e.isHourly && e.mutedUntil.IsZero() && time.Since(e.namedAt) >= 26*time.Hour {
		t.Fatalf("at %v: %s was not named for 26 hours: %+v", time.Now(), e.group.ID, e)
	}
}

func TestRandomMutesResolvesAndKills(t *testing.T) {
	for round := range long.Sample(1, long.Or[uint64](3, 100)) {
		t.Run(fmt.Sprintf("seed %d round %d", long.Seed(), round), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { playRandomWeek(t, rand.New(rand.NewPCG(long.Seed(), round))) })
		})
	}
}

func playRandomWeek(t *testing.T, random *rand.Rand) {
	const step = 30 * time.Minute
	l := newFakeCollector(t)
	a := newAlerter(l.config(), l.receive)
	defer func() { a.Close() }()
	work(a)
	model := make([]modelError, 6)
	for i := range model {
		l.logIn(i, record.Error)
		model[i] = modelError{group: l.group("task_g" + string(rune('g'+i))), isHourly: i%2 == 0, mustAlert: true}
	}
	start := time.Now()
	for n := range int(7 * day / step) {
		time.Sleep(time.Until(start.Add(time.Duration(n) * step)))
		for i := range model {
			e := &model[i]
			switch random.IntN(100) {
			case 0: // it ends between two steps
				period := time.Duration(1+random.IntN(80))*step - time.Minute
				l.mute(e.group, period)
				e.mutedUntil, e.mustAlert = time.Now().Add(period), false
			case 1:
				l.resolve(e.group)
				e.mutedUntil, e.isResolved = time.Time{}, true
				e.namedAt = time.Now()
			}
			if e.isHourly && n%2 == 0 || !e.isHourly && random.IntN(10) == 0 {
				for range 1 + random.IntN(2)*random.IntN(40) {
					l.logIn(i, record.Error)
				}
				e.occur()
			}
		}
		switch random.IntN(10) {
		case 0:
			a.Close()
			a = newAlerter(l.config(), l.receive)
		case 1: // a kill, before or after the records were read
			a.watcher.save() // as it does each minute
			for range random.IntN(2) {
				a.tick()
			}
			a.watcher.closeLog()
			a = newAlerter(l.config(), l.receive)
		case 2:
			l.failNext(1)
		}
		work(a)
		messages := strings.Join(l.takeAlerts(), "\n")
		for i := range model {
			model[i].check(t, messages)
		}
	}
}
