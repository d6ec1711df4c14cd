package reader

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A remoteSource is a source of the log that a status page serves. Each method of Source that needs the files calls the same
// method there.
type remoteSource struct {
	page    remote.Page
	info    sourceInfo
	failure atomic.Pointer[error] // see Log.Err
}

// openPages returns the sources of the pages among paths, by page. The error names each page that did not answer.
func openPages(paths []string) (map[string][]Source, error) {
	_, pages, err := remote.Split(paths)
	if err != nil {
		return nil, err
	}
	infos, errs := remote.CallEach[[]sourceInfo](context.Background(), pages, callSources, callArguments{})
	sources := map[string][]Source{}
	for i, page := range pages {
		if errs[i] == nil && len(infos[i]) == 0 {
			errs[i] = page.Unavailable(errors.New("it names no log"))
		}
		errs[i] = decodeError(errs[i], "")
		for _, info := range infos[i] {
			name := page.String()
			if len(infos[i]) > 1 {
				name += " (" + text.Printable(info.Dir) + ")"
			}
			sources[page.String()] = append(sources[page.String()], Source{
				Log:         layout.Log{Path: name, Name: info.Name, Handler: info.Handler},
				Dir:         name,
				namedByUser: info.NamedByUser,
				external:    info.External,
				remote:      &remoteSource{page: page, info: info},
			})
		}
	}
	return sources, errors.Join(errs...)
}

func (s Source) isRemote() bool { return s.remote != nil }

// Err returns the failures of the log's pages. A page that has failed once fails every later call, so that a failure in a
// method that returns only a note still fails the answer.
func (l *Log) Err() (err error) {
	for _, s := range l.sources {
		if s.isRemote() {
			err = errors.Join(err, s.remote.err())
		}
	}
	return err
}

func (r *remoteSource) err() error {
	if err := r.failure.Load(); err != nil {
		return *err
	}
	return nil
}

func (r *remoteSource) fail(err error) error {
	r.failure.CompareAndSwap(nil, &err)
	return err
}

// A remoteCall is a call on one source.
type remoteCall struct {
	name      string
	arguments callArguments
	result    any
	// onFrame handles a frame. more reports whether the next one has arrived. It is nil if the call has no frames.
	onFrame func(frame remote.Frame, more func() bool) error
}

func (s Source) call(ctx context.Context, c remoteCall) error {
	r := s.remote
	if err := r.err(); err != nil {
		return err
	}
	c.arguments.Source = r.info.Path
	c.arguments.PickedJob = s.pickedJob
	stream := r.page.Stream(ctx, c.name, c.arguments, c.result)
	defer stream.Close()
	for more := stream.Ready; ; {
		frame, err := stream.Next()
		switch {
		case err == io.EOF:
			return nil
		case errors.Is(err, remote.ErrUnavailable):
			return r.fail(err)
		case err != nil:
			return decodeError(err, c.arguments.Job)
		case c.onFrame == nil:
			err = errBadFrame
		default:
			err = cmp.Or(c.onFrame(frame, more), r.err())
		}
		if err == errBadFrame {
			return r.fail(r.page.Unavailable(err))
		} else if err != nil {
			return err
		}
	}
}

// callFor makes a call that has no frames, and no argument but a job.
func callFor[T any](ctx context.Context, s Source, name, job string) (result T, err error) {
	err = s.call(ctx, remoteCall{name: name, arguments: callArguments{Job: job}, result: &result})
	return result, err
}

// A noLogError is ErrNoLog in a page's words.
type noLogError struct{ error }

func (noLogError) Is(target error) bool { return target == ErrNoLog }

// decodeError reverses encodeError.
func decodeError(err error, job string) error {
	if failure, ok := errors.AsType[*remote.Error](err); ok {
		switch failure.Code {
		case codeNoLog:
			return noLogError{err}
		case codeNoJob:
			return noJobError(job)
		case codeStop:
			return errStop
		}
	}
	return err
}

func (s Source) fetchFileNotes() fileNotes {
	n, err := callFor[fileNotes](context.Background(), s, callCaveats, "")
	if err != nil {
		_ = s.remote.fail(err) // Log.Err returns it
	}
	for _, note := range []*string{&n.TextCopy, &n.Unrecognized, &n.Truncated, &n.Undelivered} {
		if *note != "" {
			*note = s.remote.page.Label(*note)
		}
	}
	return n
}

func (s Source) fetchJobs(ctx context.Context, name string, a callArguments) (jobs []Job, notes []string, err error) {
	var list jobList
	err = s.call(ctx, remoteCall{name: name, arguments: a, result: &list})
	if err == nil && name == callJob && len(list.Jobs) != 1 {
		err = s.remote.fail(s.remote.page.Unavailable(errBadFrame))
	}
	jobs = make([]Job, 0, len(list.Jobs))
	for i, j := range list.Jobs {
		j.Number = cmp.Or(j.Number, i+1) // an older page sends all jobs, without numbers
		j.Dir = s.Dir                    // the directories of a cluster often have the same path
		j.latestEnd = j.LatestEnd
		j.app = j.StartApp
		jobs = append(jobs, j.Job)
	}
	for _, note := range list.Notes {
		notes = append(notes, s.remote.page.Label(note))
	}
	return jobs, notes, err
}

// fetchHints passes add the records from which the page's copy of hints has learnt something.
func (s Source) fetchHints(ctx context.Context, hints *filter.Hints, add func(line []byte) error) error {
	err := s.call(ctx, remoteCall{
		name:      callHints,
		arguments: callArguments{Hints: hints.Portable()},
		result:    new(any),
		onFrame: func(frame remote.Frame, _ func() bool) error {
			f, err := parseRecordFrame(frame, false)
			if err != nil {
				return err
			}
			return add(f.Line)
		},
	})
	if errors.Is(err, ErrNoLog) {
		return nil
	}
	return err
}

// local returns the part of the log that is on this machine.
func (l *Log) local() *Log { return &Log{slices.DeleteFunc(slices.Clone(l.sources), Source.isRemote)} }
