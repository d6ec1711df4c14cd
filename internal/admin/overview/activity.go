package overview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// ChartBars is the number of bars in a chart. A bar covers one second at first. In an older log it covers BarWidth, which makes
	// 15 minutes in all.
	ChartBars = 90
	BarWidth  = 10 * time.Second

	// rateWindowSeconds is the window over which rates are averaged.
	rateWindowSeconds = 5

	// maxWorkers bounds memory use when every job uses a new worker name.
	maxWorkers = 20_000

	secondPrefixLen = len("2006-01-02T15:04:05")
)

// Activity counts the records of the last 15 minutes by level and by worker. It uses each record's timestamp, which comes
// from its worker's clock. It is not safe for concurrent use.
type Activity struct {
	bySecond        map[int64]*histogram.LevelCounts // by Unix second
	workers         map[string]*worker
	records, errors uint64

	jobs   jobHistory
	deaths outcome.UnreportedDeaths[*worker]

	scanner
	// Cached from the previous record, as the scanner's second is.
	lastLevels *histogram.LevelCounts
	lastWorker *worker
}

// A scanner reads the level, time and identity of log lines. Consecutive records mostly have the same second and run.
type scanner struct {
	trailer   jsonline.Trailer // of the last line
	trailers  jsonline.TrailerScanner
	timestamp [jsonline.TimeLen]byte
	second    int64 // of at
}

// scan returns a line's level, or 0 if it is not a record.
func (s *scanner) scan(line []byte) record.Level {
	level, _ := jsonline.ScanLevel(line)
	if level == 0 {
		return 0
	}
	if s.trailers.Scan(line) {
		s.trailer = s.trailers.Trailer
	} else if r, err := record.Parse(line); err == nil { // another program's record that names its own app or worker
		s.trailer = jsonline.Trailer{App: []byte(r.App), Worker: []byte(r.Worker)}
	} else {
		return 0
	}
	at := [jsonline.TimeLen]byte(line[len(jsonline.HeadOpen):])
	if string(at[:secondPrefixLen]) != string(s.timestamp[:secondPrefixLen]) {
		t, err := time.Parse(time.RFC3339Nano, string(at[:]))
		if err != nil {
			return 0
		}
		s.second = t.Unix()
	}
	s.timestamp = at
	return record.Level(level)
}

// A Worker summarizes the records of one worker name, over all its runs.
type Worker struct {
	App      string    `json:"app"`
	Name     string    `json:"name"`
	Run      string    `json:"run"`  // the newest
	Rate     float64   `json:"rate"` // records per second
	Errors   uint64    `json:"errors"`
	LastSeen time.Time `json:"seen"`

	Records uint64 `json:"records"`
	Failure string `json:"failure,omitempty"` // the last in its latest job: killed, died, failed, crashed or vanished

	// The collector's counters.
	Dropped       uint64 `json:"dropped"`
	Lost          uint64 `json:"lost"`
	BufferPercent int    `json:"buffer"` // percent in use

	// Set only in a View.
	live     bool
	heardAt  time.Time // LastSeen, by the collector's clock if that knows the worker
	position int       // in the default order
}

type worker struct {
	Worker
	jobs        workerJobs
	lastSeen    [jsonline.TimeLen]byte
	firstSecond int64                              // second of its first record
	recent      [8]struct{ second, records int64 } // indexed by second modulo 8
}

// NewActivity returns an empty Activity.
func NewActivity() *Activity {
	return &Activity{bySecond: map[int64]*histogram.LevelCounts{}, workers: map[string]*worker{}}
}

// Add counts a log line, given without its newline, and returns its level. It returns 0 if the line is not a record.
func (a *Activity) Add(line []byte) record.Level {
	before, tail := a.second, &a.trailer
	level := a.scan(line)
	if level == 0 {
		return 0
	}
	if a.lastLevels == nil || a.second != before {
		a.lastLevels = a.bySecond[a.second]
		if a.lastLevels == nil {
			a.lastLevels = &histogram.LevelCounts{}
			a.bySecond[a.second] = a.lastLevels
			a.evictSeconds()
		}
	}
	a.lastLevels.Add(level)
	a.records++

	w := a.lastWorker
	if w == nil || w.Run == "" || w.Run != string(tail.Run) {
		w = a.findOrAddWorker(string(tail.App), string(tail.Worker))
		w.Run, a.lastWorker = string(tail.Run), w
		newJob := w.jobs.add(a.jobs.jobOf(w.Run))
		if newJob {
			w.Failure = ""
		}
	}
	w.lastSeen = a.timestamp
	if r := &w.recent[uint64(a.second)%uint64(len(w.recent))]; r.second == a.second {
		r.records++
	} else {
		r.second, r.records = a.second, 1
	}
	if level >= record.Error {
		w.Errors++
		a.errors++
	}
	if w.App == wire.OwnLogger {
		a.jobs.add(line)
	}
	w.Records++
	if level >= record.Warn || w.App == wire.OwnLogger {
		a.applyEnding(w, line)
	}
	return level
}

// evictSeconds drops the oldest seconds when there are too many. The limit is twice a chart's range, which leaves room for a
// clock that is far ahead.
func (a *Activity) evictSeconds() {
	if len(a.bySecond) <= 2*ChartBars*int(BarWidth/time.Second) {
		return
	}
	for _, second := range slices.Sorted(maps.Keys(a.bySecond))[:ChartBars] {
		delete(a.bySecond, second)
	}
}

func (a *Activity) findOrAddWorker(app, name string) *worker {
	key := app + "\x00" + name
	w := a.workers[key]
	if w == nil {
		if len(a.workers) >= maxWorkers {
			a.evictWorkers()
		}
		w = &worker{App: app, Name: name, firstSecond: a.second}
		a.workers[key] = w
	}
	return w
}

// Chart returns the record counts up to now, oldest first, in bars of the given number of seconds.
func (a *Activity) Chart(now time.Time, seconds int) (bars [ChartBars]histogram.LevelCounts) {
	end := (now.Unix()/int64(seconds) + 1) * int64(seconds)
	for i := range bars {
		for s := range seconds {
			if l := a.bySecond[end-int64((ChartBars-i)*seconds-s)]; l != nil {
				for level, n := range l {
					bars[i][level] += n
				}
			}
		}
	}
	return bars
}

// completeUntil returns the second before which all records should have been counted. Records are read shortly after the log
// call.
func completeUntil(now time.Time) int64 { return now.Add(-300 * time.Millisecond).Unix() }

// Rates returns the records per second of each level.
func (a *Activity) Rates(now time.Time) (rates [len(histogram.LevelCounts{})]float64) {
	for s := range int64(rateWindowSeconds) {
		if levels := a.bySecond[completeUntil(now)-1-s]; levels != nil {
			for i, n := range levels {
				rates[i] += float64(n) / rateWindowSeconds
			}
		}
	}
	return rates
}

// Workers returns the workers, sorted by app and name.
func (a *Activity) Workers(now time.Time) []Worker {
	list := make([]Worker, 0, len(a.workers))
	end := completeUntil(now)
	for _, w := range a.workers {
		if w.App == wire.OwnLogger {
			continue // the collector
		}
		snapshot := w.Worker
		snapshot.LastSeen, _ = time.Parse(time.RFC3339Nano, string(w.lastSeen[:]))
		snapshot.Failure = a.jobs.failureOf(snapshot)
		seconds := min(rateWindowSeconds, end-w.firstSecond)
		for _, r := range w.recent {
			if end-seconds <= r.second && r.second < end {
				snapshot.Rate += float64(r.records) / float64(seconds)
			}
		}
		list = append(list, snapshot)
	}
	slices.SortFunc(list, func(a, b Worker) int { return cmp.Or(cmp.Compare(a.App, b.App), text.CompareNames(a.Name, b.Name)) })
	return list
}
