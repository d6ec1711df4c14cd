package alert

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/long"
)

const weekMinutes = 7 * 1440

// A simulatedGroup has a daily pattern, or is a job with the same burst in each run. It may have one surge.
type simulatedGroup struct {
	peak, phase float64 // records a minute, and the time of day
	jobEvery    int     // minutes; 0 for a daily pattern
	start, rise int     // of the surge, in minutes; 0 without one

	surgesAt, endsAt []int // the minutes of its alerts
}

func (g *simulatedGroup) rate(minute int) float64 {
	daily := func(minute int) float64 {
		return g.peak * (0.6 + 0.4*math.Sin(2*math.Pi*(float64(minute)/1440+g.phase)))
	}
	switch {
	case g.jobEvery > 0 && minute%g.jobEvery == 0:
		return g.peak*100 + 50
	case g.jobEvery > 0:
		return 0
	case g.isSurging(minute):
		from, top := daily(g.start), max(30*g.peak, 10)
		return from * math.Pow(top/from, min(float64(minute-g.start)/float64(g.rise), 1))
	}
	return daily(minute)
}

func (g *simulatedGroup) isSurging(minute int) bool {
	return g.start > 0 && minute >= g.start && minute < g.start+g.rise+30
}

func poisson(random *rand.Rand, mean float64) (n int) {
	for at := random.ExpFloat64(); at < mean; at += random.ExpFloat64() {
		n++
	}
	return n
}

// The records go straight to groupRecord, and the test takes the place of tick once a minute. The long run has 30 million.
func TestWeekOfGroupsAlertsEachSurge(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	random := rand.New(rand.NewPCG(long.Seed(), 0))
	all := make([]simulatedGroup, long.Or(20, 200))
	for i := range all {
		g := &all[i]
		g.peak, g.phase = math.Pow(10, -1.5+random.Float64()*long.Or(1.5, 3.5)), random.Float64()
		switch i % 20 {
		case 0:
			g.start, g.rise = 1440+random.IntN(weekMinutes-1840), 120
		case 10:
			g.start, g.rise = 1440+random.IntN(weekMinutes-1840), 1
		case 1, 11:
			g.jobEvery = []int{10, 30, 55}[random.IntN(3)]
		}
	}
	l := newFakeCollector(t)
	var othersByDay [7]int // lines of groups that are new, or back after a silence
	synctest.Test(t, func(t *testing.T) {
		minute := 0
		send := func(_ context.Context, m Message) error {
			for line := range strings.Lines(m.Text) {
				var i int
				if _, err := fmt.Sscanf(line, "app%d:", &i); err != nil {
					continue
				}
				switch g := &all[i]; {
				case strings.Contains(line, "surge at"):
					g.surgesAt = append(g.surgesAt, minute)
				case strings.Contains(line, "still failing"):
				case strings.Contains(line, "surge over"):
					g.endsAt = append(g.endsAt, minute)
				default:
					othersByDay[minute/1440]++
				}
			}
			return nil
		}
		stats := func() collector.Stats { return collector.Stats{Dir: l.dir, Handlers: []collector.HandlerStats{l.file}} }
		a := newAlerter(Config{Stats: stats}, send)
		for ; minute < weekMinutes; minute++ {
			if err := a.watcher.groupNewRecords(time.Second); err != nil && a.watcher.tail == nil { // loads the state
				t.Fatal(err)
			}
			for i := range all {
				line := fmt.Appendf(nil, `{"time":%q,"level":"error","logger":"l","msg":"failed","app":"app%d","worker":"w","run":"R","seq":1}`,
					time.Now().UTC().Format(jsonline.TimeLayout), i)
				for range poisson(random, all[i].rate(minute)) {
					a.watcher.groupRecord(line)
				}
			}
			a.watcher.heardUntil = time.Now()
			if random.IntN(360) == 0 {
				a.flush()
				a = newAlerter(Config{Stats: stats}, send)
			} else if len(a.watcher.dueLines()) > 0 {
				_ = a.sendDue(a.allAlerts(), sendTimeout)
			}
			time.Sleep(time.Minute)
		}
		a.flush()
	})
	found, falseSurges, secondRuns, slowest := 0, 0, 0, 0
	for i, g := range all {
		var delays []int
		for _, at := range g.surgesAt {
			if g.isSurging(at) {
				delays = append(delays, at-g.start)
			} else if at == g.jobEvery { // a job's second run looks like a second bad deploy
				secondRuns++
			} else {
				falseSurges++
			}
		}
		if g.rise > 1 && len(delays) == 2 { // a slow surge has grown tenfold since its alert
			delays, g.surgesAt = delays[:1], g.surgesAt[1:]
		}
		found += len(delays)
		if (len(delays) == 1) != (g.start > 0) || len(g.endsAt) != len(g.surgesAt) {
			t.Errorf("group %d: got %+v, want one alert and one end for its surge", i, g)
		} else if g.rise == 1 {
			slowest = max(slowest, delays[0])
		}
	}
	t.Logf("%d surges, %d second runs, %d false; a sudden one within %d minutes; other alerts on each day: %v",
		found, secondRuns, falseSurges, slowest, othersByDay)
	if falseSurges > 1 || slowest > 5 {
		t.Error("want at most one false surge, and a sudden one within five minutes")
	}
}
