package overview

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// A markList has the marks of a log's directories, here and behind pages. Other versions read its JSON.
type markList struct {
	Entries []marks.Entry `json:"marks,omitempty"`
	Notes   []string      `json:"notes,omitempty"`

	interrupted bool // another attempt may find more
}

// ReadMarks returns the marks of directories and URLs, and notes on those that could not be read. It retries a page that is down
// or busy for retryFor.
func ReadMarks(ctx context.Context, dirs []string, retryFor time.Duration) (marks.Index, []string) {
	for retry := (remote.Retry{For: retryFor}); ; {
		all := readMarks(ctx, dirs)
		if delay, ok := retry.Next(); !all.interrupted || !ok || !backoff.Wait(ctx, delay) {
			return marks.NewIndex(all.Entries), all.Notes
		}
	}
}

func readMarks(ctx context.Context, dirs []string) (all markList) {
	paths, pages, _ := remote.Split(dirs) // the read of the records reports an invalid URL
	for _, dir := range markedDirs(paths) {
		entries, err := marks.Load(dir)
		all.Entries = append(all.Entries, entries...)
		if err != nil && !errors.Is(err, fs.ErrPermission) { // many who read a log cannot enter its state directory
			all.Notes = append(all.Notes, "no group is muted or resolved: "+err.Error())
		}
	}
	lists, errs := remote.CallEach[markList](ctx, pages, callMarks, struct{}{})
	for i, list := range lists {
		all.Entries = append(all.Entries, list.Entries...)
		for _, note := range list.Notes {
			all.Notes = append(all.Notes, pages[i].Label(note))
		}
		err := errs[i]
		if errors.Is(err, context.DeadlineExceeded) {
			err = pages[i].Unavailable(errors.New("it did not answer in time"))
		}
		if err != nil && !remote.IsUnknownCall(err) { // an older page has no marks
			all.Notes = append(all.Notes, "muted and resolved groups may not be marked: "+err.Error())
			all.interrupted = all.interrupted || remote.IsInterruption(err)
		}
	}
	if len(dirs) > 1 {
		slices.SortStableFunc(all.Entries, func(a, b marks.Entry) int { return a.At.Compare(b.At) })
	}
	return all
}

// markedDirs returns the log directories of paths, which may also name their files. It leaves out other programs' files.
func markedDirs(paths []string) (dirs []string) {
	for _, path := range paths {
		if log, err := reader.Locate(path); err == nil && (!log.NamedByUser || log.Handler.JSON) {
			dirs = append(dirs, log.Dir)
		}
	}
	return slices.Compact(dirs)
}

// MarkCommand returns the command line that resolves or mutes a group of the log, with the word COMMAND in place of the command and
// its arguments. It returns "" if only other programs' files are read.
func MarkCommand(dirs []string) string {
	paths, pages, _ := remote.Split(dirs)
	if log, err := reader.Open(paths...); len(pages) == 0 && err == nil && log.AllExternal() {
		return ""
	}
	command := program.Name() + " COMMAND"
	for _, dir := range markedDirs(paths) {
		absolute, _ := filepath.Abs(dir)
		command += " --dir " + shell.Quote(absolute)
	}
	return command
}
