package overview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/verify"
)

// The calls that a page answers besides those of package reader, with their arguments and results.
const (
	callState  = "state"  // stateArguments; logState
	callFiles  = "files"  // none; []FileUsage
	callVerify = "verify" // verifyArguments; verify.Scan
	callTasks  = "tasks"  // tasksArguments; control.TaskList
)

// codeNoCollector is the error code of callTasks for a finished log or a standby.
const codeNoCollector = "no-collector"

type stateArguments struct {
	Verdicts bool `json:"verdicts,omitempty"` // verify finished directories in the background
}

type verifyArguments struct {
	Partial  bool `json:"partial,omitempty"`
	ParseAll bool `json:"full,omitempty"`
	UseIndex bool `json:"use_index,omitempty"` // see verify.Options.StatFiles
}

type tasksArguments struct {
	Limit int `json:"limit,omitempty"`
}

// Handlers returns the handlers, by call, that serve the log's state to other machines until pageCtx ends. newPacer is as for
// [reader.Handlers].
func (c Config) Handlers(
	pageCtx context.Context, newPacer func(context.Context, *remote.Writer) func(),
) map[string]http.HandlerFunc {
	var cache verdictCache
	return map[string]http.HandlerFunc{
		callState: remote.Handler(func(ctx context.Context, a stateArguments, _ *remote.Writer) (any, error) {
			if a.Verdicts {
				return readState(pageCtx, c.Dirs, &cache)
			}
			return readState(ctx, c.Dirs, nil)
		}),
		callFiles: remote.Handler(func(ctx context.Context, _ struct{}, _ *remote.Writer) (any, error) {
			return append(listFiles(c.Dirs), fetchFiles(ctx, c.Dirs)...), nil
		}),
		callVerify: remote.Handler(func(ctx context.Context, a verifyArguments, out *remote.Writer) (any, error) {
			return scan(ctx, c.Dirs, a, newPacer(ctx, out))
		}),
		callTasks: remote.Handler(func(ctx context.Context, a tasksArguments, _ *remote.Writer) (any, error) {
			list, err := Tasks(ctx, c.Dirs, a.Limit)
			if hasNoCollector(err) {
				err = &remote.Error{Message: err.Error(), Code: codeNoCollector}
			}
			return list, err
		}),
	}
}

func scan(ctx context.Context, dirs []string, a verifyArguments, pace func()) (verify.Scan, error) {
	o := verify.Options{Partial: a.Partial, ParseAll: a.ParseAll, Pace: pace}
	if a.UseIndex {
		if log, err := reader.Open(dirs...); err == nil { // the scan reports the error
			o.StatFiles = log.FileStats
		}
	}
	paths, err := fetchScans(ctx, dirs, &o)
	if err != nil {
		return verify.Scan{}, err
	}
	return verify.ScanPaths(ctx, paths, o)
}

// Verify is [verify.Check] for paths and URLs.
func Verify(ctx context.Context, dirs []string, o verify.Options) (verify.Result, error) {
	paths, err := fetchScans(ctx, dirs, &o)
	if err != nil {
		return verify.Result{}, err
	}
	return verify.Check(ctx, paths, o)
}

// fetchScans sets o.Scans for the URLs among dirs, and returns the other paths.
func fetchScans(ctx context.Context, dirs []string, o *verify.Options) (paths []string, err error) {
	paths, pages, err := remote.Split(dirs)
	if err != nil {
		return nil, err
	}
	arguments := verifyArguments{Partial: o.Partial, ParseAll: o.ParseAll, UseIndex: o.StatFiles != nil && len(dirs) == 1}
	o.Scans, err = remote.CallAll[verify.Scan](ctx, pages, callVerify, arguments)
	for i := range o.Scans {
		o.Scans[i].Label = pages[i].Label
	}
	return paths, err
}

// Tasks is [control.TasksIn] for directories and URLs.
func Tasks(ctx context.Context, dirs []string, limit int) (control.TaskList, error) {
	paths, pages, err := remote.Split(dirs)
	if err != nil {
		return control.TaskList{}, err
	}
	lists, errs := remote.CallEach[control.TaskList](ctx, pages, callTasks, tasksArguments{limit})
	if len(paths) > 0 {
		list, err := control.TasksIn(ctx, paths, limit)
		lists = append(lists, list)
		errs = append(errs, err)
	}
	var all control.TaskList
	var answers []wire.TaskList
	var failed, absent error
	for i, err := range errs {
		if e, ok := errors.AsType[*remote.Error](err); ok && e.Code == codeNoCollector {
			err = fmt.Errorf("%w on %s, or only a standby", status.ErrNotRunning, pages[i])
		}
		switch {
		case err == nil:
			answers = append(answers, lists[i].TaskList)
			all.Parts = append(all.Parts, lists[i].Parts...)
		case hasNoCollector(err):
			absent = errors.Join(absent, err)
		default:
			failed = errors.Join(failed, err)
		}
	}
	if failed != nil || answers == nil {
		return control.TaskList{}, cmp.Or(failed, absent)
	}
	all.TaskList = wire.MergeTasks(answers...)
	return all, nil
}

func hasNoCollector(err error) bool {
	return errors.Is(err, status.ErrNotRunning) || status.IsStandbyError(err)
}

// fetchFiles is listFiles for the URLs among dirs. It leaves out a page that fails, which the verdict names.
func fetchFiles(ctx context.Context, dirs []string) (all []FileUsage) {
	_, pages, _ := remote.Split(dirs)
	lists, _ := remote.CallEach[[]FileUsage](ctx, pages, callFiles, struct{}{})
	for i, list := range lists {
		for _, f := range list {
			f.Name = pages[i].Label(f.Name)
			all = append(all, f)
		}
	}
	return all
}
