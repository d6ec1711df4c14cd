package publisher

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/ending"
)

// maxFailedTasks is how many of the latest failed tasks are remembered.
const maxFailedTasks = 64

// A failedTask is a task that has returned an error.
type failedTask struct {
	task task.Task
	err  error
}

// recentFailures lets Main name the tasks that its error came from. Do cannot wrap the error to carry the task, since
// programs compare errors with ==. So a shared value such as io.EOF names every recent task that has returned it.
type recentFailures struct {
	mu     sync.Mutex
	latest []failedTask // oldest first
}

// failedTasks belongs to the process, as its tasks do.
var failedTasks recentFailures

func (r *recentFailures) add(t task.Task, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.latest = append(r.latest[max(0, len(r.latest)+1-maxFailedTasks):], failedTask{t, err})
}

// fieldsFor returns the record fields for the innermost tasks whose errors are part of err. They are already redacted.
func (r *recentFailures) fieldsFor(err error) []slog.Attr {
	r.mu.Lock()
	latest := slices.Clone(r.latest)
	r.mu.Unlock()
	var table task.Table
	for _, failed := range latest {
		if wraps(err, failed.err) {
			table.Open = append(table.Open, failed.task)
		}
	}
	return ending.StateOf(table, "").Attrs()
}

// isCancellationOf reports whether a task has only passed on the cancellation of its context. Such a task is not to
// blame, although in an errgroup the context's cause is the error of the task that failed first.
func isCancellationOf(ctx context.Context, err error) bool {
	return ctx.Err() == context.Canceled && (wraps(err, context.Canceled) || wraps(err, context.Cause(ctx)))
}

// wraps reports whether target is in the tree of err. Unlike [errors.Is], it takes no other error as equivalent, and it
// finds one that is not comparable, such as a slice of validation errors.
func wraps(err, target error) bool {
	defer func() { _ = recover() }() // Unwrap may panic for a nil pointer
	isComparable := reflect.ValueOf(target).Comparable()
	for ; err != nil; err = errors.Unwrap(err) {
		if isComparable && err == target {
			return true
		}
		if !isComparable && reflect.DeepEqual(err, target) {
			return true
		}
		if joined, ok := err.(interface{ Unwrap() []error }); ok {
			return slices.ContainsFunc(joined.Unwrap(), func(e error) bool { return wraps(e, target) })
		}
	}
	return false
}
