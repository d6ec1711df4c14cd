package aggregate

import (
	"cmp"
	"context"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// A TableSpec is a table as the user typed it. A table has a row for each job and key, with the last value of every field.
// Sort, Per and Columns name a column, or its [Heading].
type TableSpec struct {
	Key     []string // fields; each may be a comma-separated list
	Columns []string // likewise; none means all. The key's fields come first, unless they are among these
	Sort    string   // largest first; "" sorts the jobs by their start, and the rows of a job by key
	Reverse bool

	// These are as in [Spec].
	Limit       int
	Per         string
	MaxGroups   int
	LimitAdvice string
	Zone        *time.Location
}

// Check validates a table. The error lists all invalid parts, labelled by flag name.
func (s TableSpec) Check() error {
	problems := checkRowLimits(s.Limit, s.Per, s.MaxGroups)
	if len(s.Key) == 0 || slices.Contains(SplitNames(s.Key), "") {
		problems.Add("field", strings.Join(s.Key, ","), "must name the field that identifies a row", "trial, or study,trial")
	}
	if slices.Contains(SplitNames(s.Columns), "") {
		problems.Add("--columns", strings.Join(s.Columns, ","), "has an empty field name", "lr,score")
	}
	return problems.Err()
}

// RunTable builds a table. req chooses the rows: a row appears if req selects any of its records, and is built from all of
// them. That takes two scans, unless req selects every record.
func RunTable(ctx context.Context, log *reader.Log, req reader.Request, spec TableSpec) (*Result, error) {
	if err := spec.Check(); err != nil {
		return nil, err
	}
	origins := log.Origins(ctx)
	t := newTable(spec, origins.Of)
	t.keepsAllOwn = req.Filter.NamesOwnRecords()
	t.readsRows = log.HasRows
	req.Filter.Derived.WidenLookups(t.key...)
	all := req
	all.Filter = filter.Filter{Derived: req.Filter.Derived}.WithOutputFields(t.key...)
	notes := log.RetentionHints(ctx, all)

	if req.Job != "" || !req.Filter.PassesAll() || len(req.Filter.RelatedFields) > 0 {
		t.phase = chooseRows
		found, err := t.scan(ctx, log, req)
		if err != nil {
			return nil, err
		}
		t.phase = fillChosenRows
		// The caller has reported only the losses among the records that req selects.
		notes = slices.Concat(notes, found, log.LossNotes(ctx, all))
	}
	if t.phase == fillAllRows || len(t.rows) > 0 {
		// Unlike Origins.Widen, this also finds a death that was reported after a collector's restart.
		if wholeLog, err := origins.MayOutliveJob(ctx, all); err != nil {
			return nil, err
		} else if wholeLog {
			all.Job = ""
		}
		found, err := t.scan(ctx, log, all)
		if err != nil {
			return nil, err
		}
		notes = append(notes, found...)
	}

	r, err := t.result()
	if err != nil {
		return nil, err
	}
	hints, err := t.hints(ctx, log, req.Filter)
	notes = slices.DeleteFunc(notes, func(note string) bool { return note == filter.JobEndNote }) // that record is in no row
	r.Notes = withoutRepeats(slices.Concat([]string{req.Filter.Period().UntilNote()}, notes, hints, t.columnNotes()))
	req.Answer.AddFilterNotes(r.Notes...)
	return r, err
}

func newTable(spec TableSpec, jobOf filter.TrailerJobResolver) *table {
	spec.MaxGroups = cmp.Or(spec.MaxGroups, DefaultMaxGroups)
	spec.LimitAdvice = cmp.Or(spec.LimitAdvice, filter.DefaultLimitAdvice)
	t := &table{TableSpec: spec, jobOf: jobOf, seed: maphash.MakeSeed(), byKey: map[string]*tableRow{}, fields: map[string]*tableField{}}
	t.splits.origins = map[[2]string]string{}
	t.key = slices.DeleteFunc(withoutRepeats(SplitNames(spec.Key)), func(name string) bool { return name == wire.JobField })
	t.named = withoutRepeats(slices.Concat(t.key, SplitNames(spec.Columns), []string{spec.Sort, spec.Per}))
	return t
}

func (t *table) scan(ctx context.Context, log *reader.Log, req reader.Request) (notes []string, err error) {
	return log.ScanParallel(ctx, req, func() reader.Batch { return newTableBatch(t, req.Filter.Derived) })
}
