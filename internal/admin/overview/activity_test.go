package overview

import (
	"fmt"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/pkg/record"
)

var noon = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

// line returns a record of a numbered worker, ms milliseconds after noon.
func line(worker int, ms uint64, level record.Level, logger, msg string) []byte {
	what := fmt.Sprintf(`%q,"logger":%q,"msg":%q`, level, logger, msg)
	return recordAt(int(ms), what, "jobs", fmt.Sprint("w", worker), fmt.Sprintf("RUN%07d", worker))
}

func TestActivityTracksRatesAndWorkers(t *testing.T) {
	a := NewActivity()
	for seq := uint64(1); seq < 30_000; seq++ { // one record per millisecond for 30 seconds
		level := record.Info
		if seq%100 == 50 {
			level = record.Fatal
		}
		a.Add(line(int(seq%2)*8+2, seq, level, "etl", "m"))
	}
	now := noon.Add(30*time.Second - time.Millisecond)
	chart := a.Chart(now, 10)
	if want := (histogram.LevelCounts{0, 9900, 0, 100}); chart[ChartBars-1] != want || chart[ChartBars-2] != want || chart[ChartBars-4] != (histogram.LevelCounts{}) {
		t.Errorf("%v", chart)
	}
	if chart := a.Chart(now, 1); chart[ChartBars-1] != (histogram.LevelCounts{0, 990, 0, 10}) || chart[ChartBars-31] != (histogram.LevelCounts{}) {
		t.Errorf("by the second: %v", chart)
	}
	workers := a.Workers(now)
	if len(workers) != 2 || workers[0].Name != "w2" || workers[1].Name != "w10" || workers[0].Rate != 500 || workers[0].Errors != 300 ||
		now.Sub(workers[1].LastSeen) != 0 {
		t.Errorf("%+v", workers)
	}
	if rates := a.Rates(now); rates != [4]float64{0, 990, 0, 10} {
		t.Errorf("rates: %v", rates)
	}
	if late := a.Workers(now.Add(time.Minute)); late[0].Rate != 0 {
		t.Errorf("a minute later: %+v", late)
	}
	a.Add(line(7, 1, record.Error, "logbraid", "worker died"))
	for i := range uint64(maxWorkers + 100) {
		a.Add(line(int(100+i), 40_000+i*10_000, record.Info, "etl", fmt.Sprint(i)))
	}
	if w := SortWorkers(a.Workers(now), ""); w[0].Failure != "crashed" || w[1].Name != "w7" || w[1].Failure != "died" || w[2].Failure != "" {
		t.Errorf("the failed workers are not kept, or not first: %+v", w[:3])
	}
	if len(a.workers) > maxWorkers || len(a.bySecond) > 1800 {
		t.Errorf("%d workers, %d slots", len(a.workers), len(a.bySecond))
	}
}

func TestDeadWorkersDoNotEvictLiveOne(t *testing.T) {
	a := NewActivity()
	for i := range maxWorkers {
		a.Add(line(0, uint64(i), record.Info, "etl", "tick"))
		a.Add(line(1+i, uint64(i), record.Error, "logbraid", "worker died"))
	}
	if w := a.Workers(noon)[0]; w.Name != "w0" || w.Records != maxWorkers {
		t.Errorf("got %s with %d records, want w0 with %d", w.Name, w.Records, maxWorkers)
	}
}
