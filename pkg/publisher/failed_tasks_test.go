package publisher

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/worker/blame"
)

type listOfErrors []string

func (l listOfErrors) Error() string { return strings.Join(l, ", ") }

func TestErrorNamesTheTasksThatReturnedIt(t *testing.T) {
	fail := func(ctx context.Context, trial int, err error) error {
		return Do(ctx, func(context.Context) error { return err }, "trial", trial)
	}
	for name, c := range map[string]struct {
		run  func(ctx context.Context) error
		want string
	}{
		"wrapped, after a handled error": {func(ctx context.Context) error {
			_ = fail(ctx, 1, errors.New("bad row"))
			return fmt.Errorf("search: %w", fail(ctx, 2, errors.New("bad row")))
		}, `[{"trial":2}]`},
		"from outside a task": {func(ctx context.Context) error {
			_ = fail(ctx, 1, errors.New("bad row"))
			return errors.New("bad row")
		}, ""},
		"joined": {func(ctx context.Context) error {
			return errors.Join(fail(ctx, 1, errors.New("a")), fail(ctx, 2, nil), fail(ctx, 3, io.EOF))
		}, `[{"trial":1},{"trial":3}]`},
		"nested": {func(ctx context.Context) error {
			return Do(ctx, func(ctx context.Context) error { return fail(ctx, 1, errors.New("a")) }, "fold", 4)
		}, `[{"fold":4,"trial":1}]`},
		"not comparable": {func(ctx context.Context) error {
			_ = fail(ctx, 1, listOfErrors{"a"})
			return fail(ctx, 2, listOfErrors{"b"})
		}, `[{"trial":2}]`},
		"only equivalent": {func(ctx context.Context) error {
			_ = fail(ctx, 1, fs.ErrNotExist)
			return syscall.ENOENT
		}, ""},
		"nil pointer": {func(ctx context.Context) error {
			_ = fail(ctx, 1, errors.New("a"))
			return fail(ctx, 2, (*fs.PathError)(nil))
		}, `[{"trial":2}]`},
		"cancelled siblings": {func(ctx context.Context) error {
			ctx, cancel := context.WithCancelCause(ctx)
			first := fail(ctx, 0, errors.New("a"))
			cancel(first)
			for trial := 1; trial <= blame.Limit; trial++ {
				_ = fail(ctx, trial, fmt.Errorf("query: %w", ctx.Err()))
				_ = fail(ctx, trial, fmt.Errorf("get: %w", context.Cause(ctx)))
			}
			return first
		}, `[{"trial":0}]`},
		"forgotten": {func(ctx context.Context) error {
			first := fail(ctx, 0, errors.New("a"))
			for trial := 1; trial <= blame.Limit; trial++ {
				_ = fail(ctx, trial, errors.New("b"))
			}
			return first
		}, ""},
	} {
		failedTasks = blame.Failures{}
		got := ""
		for _, field := range failedTasks.FieldsFor(c.run(t.Context())) {
			if field.Key == "contexts" {
				got = fmt.Sprintf("%s", field.Value.Any())
			}
		}
		if got != c.want {
			t.Errorf("%s: got the tasks %s, want %s", name, got, c.want)
		}
	}
	if err := fail(t.Context(), 1, io.EOF); err != io.EOF {
		t.Errorf("Do returned %#v, want io.EOF itself", err)
	}
}
