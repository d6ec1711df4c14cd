// Package source defines [Source], the interface between a question and the places where a log can be. Each kind of place
// implements it in a package of its own:
//
//   - directory: the files that a collector has written
//   - external: another program's files and pipes
//   - remotelog: the URL of a status page
//
// Package reader decides the kind when it opens a log. Packages merge, jobs and hintsearch use only the interface.
//
// # Adding a reading flag
//
// A flag that selects records is a field of filter.Spec, which Spec.Parse turns into a condition, and a flag in
// internal/ui/commands/selection.go. A new field of Filter also goes into internal/query/filter/portable.go. For the
// status page, add it to SpecFromURL and state.js.
//
// A flag that changes how the log is read is a field of [ReadOptions], applied in internal/query/emit or in each kind of
// source. Add it to remotelog/request.go, omitted while unused; a test fails until it travels. State that must survive a
// reconnect goes into resumePoint. If the flag cannot work with --sort or --limit, add it to conflicts in
// internal/ui/commands/logs_sort.go.
//
// For either kind, run "go generate ./...", and add the flag to docs/reference/query.md and to the generator in
// tests/remote/oracle_test.go.
package source

import (
	"bytes"
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Source is one log file with its rotated files, wherever they are. It holds no file open between calls, and is safe for
// concurrent use.
type Source interface {
	// Describe returns what was known of the source when it was opened.
	Describe() Info

	// Read passes the records that req selects to out, oldest first, from the calling goroutine. It returns at the end of the
	// log, unless out.Wait is set, or with the first error from out. The caller has resolved what depends on the other sources:
	// job numbers, JobApps, and the filter's related values and job field.
	Read(ctx context.Context, req Request, out Sink) error

	// Jobs returns at least the jobs in a window, oldest first and with their numbers. The notes describe what was unreadable.
	Jobs(ctx context.Context, w JobWindow) (jobs []Job, notes []string, err error)

	// JobIndex returns nil if the source's records cannot be selected by job.
	JobIndex() JobIndex

	// Coverage returns the source's share of a cluster's log.
	Coverage() Coverage

	// Caveats returns the reasons why the files hold only part of what was logged.
	Caveats(ctx context.Context, req CaveatRequest) Caveats

	// Err returns the failure that has made the source unusable. A caller checks it before it calls an answer whole, since
	// Caveats and a filter's job field cannot return one.
	Err() error
}

// A JobIndex finds single jobs in a source. A job is named "last", "previous" or by its ID.
type JobIndex interface {
	// Job returns a job with its status, but without its number and counts. The error may be [ErrNoJob].
	Job(ctx context.Context, name string) (Job, error)

	// JobID returns a job's ID. The error may be [ErrNoJob].
	JobID(ctx context.Context, name string) (string, error)

	// JobBefore returns the ID of the job that ran before a job, or "" if there was none.
	JobBefore(ctx context.Context, name string) (string, error)

	// JobRanges returns the job of every record. A run's ranges are in no particular order.
	JobRanges(ctx context.Context) (JobTable, error)

	// Fingerprint returns a text that changes when JobRanges may have.
	Fingerprint(ctx context.Context) (string, error)
}

// Info describes a source. For one on another machine, Dir and Path are its page's URL, for messages.
type Info struct {
	layout.Log
	Dir         string // the log directory
	NamedByUser bool   // the user named this file, not its directory

	External bool // another program wrote it, so it has no verdict, and no other source has its runs
	ReadOnce bool // a second Read may fail with ErrReadOnce

}

// MayBeExport reports whether the source may be the saved output of "logs --json": it has logbraid's records, but no handler is
// known to have written it.
func (i Info) MayBeExport() bool { return !i.External && !i.Handler.JSON }

// Coverage is what a source's collector was responsible for.
type Coverage struct {
	Parts        []verdict.Part `json:"parts,omitempty"`
	SeveralHosts bool           `json:"several_hosts,omitempty"` // it has had a worker on another host
}

// ReadFirst returns the first record that a request finds. ok is false if there is none, or if the source cannot
// be read again.
func ReadFirst(ctx context.Context, s Source, req Request) (first record.Record, ok bool) {
	_ = s.Read(ctx, req, Sink{Skipped: new(SkipCounts), Serial: true, Show: func(f Result) error {
		r, err := record.Parse(slices.Clone(f.Line))
		if err != nil {
			return nil
		}
		first = r
		ok = true
		return ErrStop
	}})
	return first, ok
}

// ExternalApp is the app of an external file's records.
const ExternalApp = "file"

// HasExternalRun reports whether package external generated a record's identity. Such a run ID is hexadecimal, which a real one is
// only by rare chance.
func HasExternalRun(tail *jsonline.Trailer) bool {
	return string(tail.App) == ExternalApp && len(bytes.Trim(tail.Run, "0123456789abcdef")) == 0
}
