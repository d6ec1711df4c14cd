package groups

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// The summary delays the end of a job, so it has limits.
const (
	// A pass over the log stops once it has exceeded both summaryReadBudget and summaryTimeBudget. A short list is therefore complete
	// even on a slow machine.
	summaryReadBudget = 2 << 20
	summaryTimeBudget = 300 * time.Millisecond
	summaryTimeout    = 5 * time.Second // overall, as for a search for a few errors in a huge log
)

var errBudgetExceeded = errors.New("the summary timed out")

// SummarizeSince is [Summarize] for the records since the given time.
func SummarizeSince(ctx context.Context, dir string, since time.Time) (list []Group, partial string, err error) {
	return Summarize(ctx, dir, reader.Request{Filter: filter.Filter{Since: since}})
}

// Summarize groups the warnings and errors that a request selects in a log directory, and returns the groups newest first.
// It stops early in a flood, so it normally takes well under a second, and at most summaryTimeout. If records may be missing
// from the groups, partial gives the reason.
func Summarize(ctx context.Context, dir string, req reader.Request) (list []Group, partial string, err error) {
	source, err := reader.Locate(dir)
	if err != nil || source.Handler.Former {
		return nil, "errors are not listed: that needs one JSON file that gets them all", nil
	}
	var notes []string
	level, levelErr := record.ParseLevel(strings.TrimPrefix(source.Handler.Filter, "level="))
	if source.Handler.Filter != "" && (levelErr != nil || level > record.Warn) {
		notes = append(notes, "the list of errors may be incomplete: "+source.Handler.DescribeOmissions())
	}
	ctx, cancel := awake.WithTimeout(ctx, summaryTimeout)
	defer cancel()
	s := summarizer{log: source.AsLog(), req: req, groups: NewSet(record.Warn)}
	counted := ""
	err = s.scan(ctx, record.Warn)
	if errors.Is(err, errBudgetExceeded) {
		// A flood of warnings must not hide the error that ended the job.
		counted = "all errors, but only the first " + text.FormatCount(s.warnings) + " warnings"
		err = s.scan(ctx, record.Error)
	}
	if errors.Is(err, errBudgetExceeded) || err != nil && ctx.Err() != nil {
		counted = "only the first " + text.FormatCount(s.warnings) + english.Plural(s.warnings, " warning", " warnings") +
			" and " + text.FormatCount(s.errors) + english.Plural(s.errors, " error", " errors")
		err = nil
	}
	if errors.Is(err, guard.ErrPanic) { // not the job's failure
		counted = "only the records before " + err.Error()
		err = nil
	}
	if counted != "" {
		notes = append(notes, "the list is truncated: it counts "+counted+program.RewriteCommands(`; "logbraid errors" counts all`))
	}
	if s.groups.evictedErrors {
		notes = append(notes, "the list lacks some errors: it is limited to "+text.FormatCount(maxGroups)+" groups")
	}
	s.groups.Hosts.AddSeveral(s.log.HasSeveralHosts())
	list, _ = s.groups.Snapshot()
	return list, strings.Join(notes, "; "), err
}

type summarizer struct {
	log              *reader.Log
	req              reader.Request
	groups           *Set
	warnings, errors uint64 // records grouped so far
}

// scan groups the records at level and above, except for the errors that an earlier pass has counted.
func (s *summarizer) scan(ctx context.Context, level record.Level) (err error) {
	panicErr := guard.Run(func() { err = s.read(ctx, level) })
	return cmp.Or(panicErr, err)
}

func (s *summarizer) read(ctx context.Context, level record.Level) error {
	req := s.req
	skip := s.errors
	bytes := 0
	began := time.Now()
	req.Filter.Level = level
	req.SkipZonesBelowLevel = level
	return s.log.Read(ctx, req, func(f reader.Result) error {
		severity, _ := jsonline.ScanLevel(f.Line)
		switch {
		case f.Notice != "":
			return nil
		case skip > 0:
			skip--
			return nil
		case bytes > summaryReadBudget && time.Since(began) > summaryTimeBudget:
			return errBudgetExceeded
		case record.Level(severity) == record.Warn:
			s.warnings++
		default:
			s.errors++
		}
		bytes += len(f.Line)
		s.groups.Add(f.Line)
		return nil
	})
}
