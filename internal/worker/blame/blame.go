// Package blame finds the tasks that an error came from.
package blame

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

// Limit is how many of the latest failed tasks are remembered.
const Limit = 64

// A failedTask is a task that has returned an error.
type failedTask struct {
	task task.Task
	err  error
}

// Failures lets Main name the tasks that its error came from. Do cannot wrap the error to carry the task, since
// programs compare errors with ==. So a shared value such as io.EOF names every recent task that has returned it.
type Failures struct {
	mu     sync.Mutex
	latest []failedTask // oldest first
}

// Add remembers that t has returned err.
func (f *Failures) Add(t task.Task, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.latest = append(f.latest[max(0, len(f.latest)+1-Limit):], failedTask{t, err})
}

// FieldsFor returns the record fields for the innermost tasks whose errors are part of err. They are already redacted.
func (f *Failures) FieldsFor(err error) []slog.Attr {
	f.mu.Lock()
	latest := slices.Clone(f.latest)
	f.mu.Unlock()
	var table task.Table
	for _, failed := range latest {
		if wraps(err, failed.err) {
			table.Open = append(table.Open, failed.task)
		}
	}
	return ending.StateOf(table, "").Attrs()
}

// IsCancellationOf reports whether a task has only passed on the cancellation of its context. Such a task is not to
// blame, although in an errgroup the context's cause is the error of the task that failed first.
func IsCancellationOf(ctx context.Context, err error) bool {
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
