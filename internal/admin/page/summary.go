package page

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	maxShownGroups = 50
	maxShownValues = 10
	maxLanes       = 2000
	maxJobs        = 200

	// maxLiveRecords is how many of the newest matches a live page reads at each refresh of its panels.
	maxLiveRecords = 50_000
)

// eachRecord calls add for the records that a request selects, and returns notes on anything that was not read. With the
// parameter "live" it reads only the newest, so that its cost does not grow with the log.
func eachRecord(r *http.Request, log *reader.Log, req reader.Request, add func(line []byte)) (notes []string, err error) {
	if r.URL.Query().Has("live") {
		req.Last = maxLiveRecords
		req.Throttled = true
	}
	n := 0
	notes = []string{}
	err = log.Read(r.Context(), req, func(f reader.Result) error {
		if f.Notice != "" {
			notes = append(notes[:min(len(notes), maxNotes-1)], f.Notice)
		} else {
			n++
			add(f.Line)
		}
		return nil
	})
	if req.Throttled && n >= maxLiveRecords {
		notes = append(notes, "only the newest "+text.FormatCount(maxLiveRecords)+" records")
	}
	return notes, err
}

// summary holds the error groups and field statistics of a search.
type summary struct {
	Total           uint64           `json:"total"`
	Chart           histogram.Bars   `json:"chart"`
	Groups          []groupWithChart `json:"groups"` // the most severe first, then the most common
	TotalGroups     int              `json:"all_groups"`
	Fields          []fieldStats     `json:"fields"`
	FieldsTruncated bool             `json:"unlisted"` // some fields were not counted
	Notes           []string         `json:"notes"`
}

type groupWithChart struct {
	groups.Group
	Chart []uint64 `json:"chart"` // its records in each bar of the summary's chart
}

type fieldStats struct {
	Name     string       `json:"name"`
	Count    uint64       `json:"count"`
	Distinct int          `json:"distinct"` // 0 if too many to count; the counts of Values are then lower bounds
	Range    *[2]float64  `json:"range,omitempty"`
	Values   []valueCount `json:"values"` // the most common
}

type valueCount struct {
	textSpan
	Count uint64 `json:"count"`
}

func (p *Page) summarize(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	return p.readSummary(r, log, req, true)
}

func (p *Page) summarizeWithoutFields(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	return p.readSummary(r, log, req, false)
}

func (p *Page) readSummary(r *http.Request, log *reader.Log, req reader.Request, withFields bool) (summary, error) {
	s := summary{Groups: []groupWithChart{}, Fields: []fieldStats{}}
	var histogram histogram.Histogram
	var values overview.FieldCounter
	set := groups.NewSet(record.Warn)
	set.KeepHistograms = true
	set.Hosts.AddSeveral(log.HasSeveralHosts())
	var err error
	s.Notes, err = eachRecord(r, log, req, func(line []byte) {
		s.Total++
		histogram.Add(line)
		set.Add(line)
		if withFields {
			values.Add(line)
		}
	})
	s.Chart = chart(&histogram, req)
	s.FieldsTruncated = values.Truncated
	list, evicted := set.Snapshot()
	slices.SortFunc(list, func(a, b groups.Group) int {
		return cmp.Or(cmp.Compare(b.Level, a.Level), cmp.Compare(b.Count, a.Count), cmp.Compare(a.ID, b.ID))
	})
	s.TotalGroups = len(list) + evicted
	list = list[:min(len(list), maxShownGroups)]
	marks, _ := overview.ReadMarks(r.Context(), p.watcher.Availability.Parts().Available, 0) // the view has the notes
	marks.Apply(list, time.Now())
	for _, g := range list {
		s.Groups = append(s.Groups, groupWithChart{g, g.CountsPerBar(s.Chart)})
	}
	for _, f := range values.Fields() {
		s.Fields = append(s.Fields, newFieldStats(f))
	}
	return s, err
}

func newFieldStats(f *overview.FieldStats) fieldStats {
	all := f.MostCommon()
	shown := fieldStats{Name: f.Name, Count: f.Count, Values: []valueCount{}}
	if !f.Truncated {
		shown.Distinct = len(all)
	}
	if f.NumericCount > 0 {
		shown.Range = &[2]float64{f.Min, f.Max}
	}
	for _, v := range all[:min(len(all), maxShownValues)] {
		shown.Values = append(shown.Values, valueCount{newCell(f.Name, jsonline.UnsafeBytes(v.JSON)), v.Count})
	}
	return shown
}

// timelineResult holds the workers and the runs of a search.
type timelineResult struct {
	Lanes      []overview.Lane `json:"lanes"` // by name; if there are too many, the failed ones are kept, then the most recently active
	TotalLanes int             `json:"all_lanes"`
	Notes      []string        `json:"notes"`
}

func timeline(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	var t overview.Timeline
	notes, err := eachRecord(r, log, req, t.Add)
	lanes, omitted := t.Lanes()
	if omitted > 0 {
		notes = append(notes, fmt.Sprintf("%s older runs are left out; zoom in or pick a job", text.FormatCount(uint64(omitted))))
	}
	result := timelineResult{Lanes: lanes, TotalLanes: len(lanes), Notes: notes}
	if len(lanes) > maxLanes {
		rank := func(a, b overview.Lane) int {
			return cmp.Or(
				cmp.Compare(min(len(b.Failure), 1), min(len(a.Failure), 1)),
				b.LastSeen.Compare(a.LastSeen),
				cmp.Compare(a.Run, b.Run),
			)
		}
		last := slices.SortedFunc(slices.Values(lanes), rank)[maxLanes-1]
		result.Lanes = slices.DeleteFunc(lanes, func(l overview.Lane) bool { return rank(l, last) > 0 })
	}
	return result, err
}

// jobRow is a row of the job picker.
type jobRow struct {
	Number  int       `json:"number"`
	ID      string    `json:"id"`
	Started time.Time `json:"started"`
	Records uint64    `json:"records"`
	Errors  uint64    `json:"errors"`
	Apps    []string  `json:"apps"`
	Partial bool      `json:"partial,omitempty"` // see source.Job

	Command  string `json:"command"`
	Status   string `json:"status"` // with the exit status or signal
	Duration string `json:"duration"`
}

// jobs returns the most recent jobs of the whole log, newest first.
func jobs(r *http.Request, log *reader.Log, _ reader.Request) (any, error) {
	all, err := log.Jobs(r.Context(), nil)
	list := []jobRow{}
	for _, j := range slices.Backward(all[max(0, len(all)-maxJobs):]) {
		list = append(list, jobRow{
			Number:   j.Number,
			ID:       j.ID,
			Started:  j.Started,
			Records:  j.Records,
			Errors:   j.Errors,
			Apps:     j.Apps,
			Partial:  j.Partial,
			Command:  j.Title(),
			Status:   j.Brief(),
			Duration: overview.FormatJobDuration(j),
		})
	}
	return list, err
}

// failedJobs describes the jobs that ended badly. Error groups may not show them, because a killed job leaves no record of
// that.
func failedJobs(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	jobs, err := log.JobStatuses(r.Context(), req)
	if errors.Is(err, reader.ErrNoLog) {
		err = nil
	}
	zone, _ := zoneOf(r) // openLog has checked it
	return append([]string{}, overview.FailedJobLines(jobs, time.Now().In(zone))...), err
}
