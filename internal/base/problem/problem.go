// Package problem describes invalid settings in a form that the user can act on: the variable or flag, its value, why it is
// invalid, and a valid example. A [List] reports all problems at once, so that the user need not start a program five times
// to find five typos.
package problem

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// ErrInvalid matches every [Problem], and so every [List], in errors.Is. It is never returned itself.
var ErrInvalid = errors.New("invalid configuration")

// Problem is one error in one setting.
type Problem struct {
	// Setting is where the value came from, as its user wrote it: an
	// environment variable (LOGBRAID_BUFFER), a flag (--buffer), or the name
	// of a field when the value was given in code.
	Setting string
	// Value is the given value, already shortened and masked if it is a secret. It is empty if no value was given or it must
	// not be shown.
	Value string
	// Reason describes the error, without repeating Setting or Value.
	Reason string
	// Example is a valid value. It may be empty.
	Example string
}

// maxValueLen keeps a value that is pages long (a file's content pasted into a
// variable) from hiding the other problems.
const maxValueLen = 120

// Error formats the setting, value, reason and example as one line.
func (p Problem) Error() string {
	text := p.Reason
	if p.Value != "" {
		text = p.Setting + "=" + strconv.Quote(shorten(p.Value)) + ": " + text
	} else if p.Setting != "" {
		text = p.Setting + ": " + text
	}
	if p.Example != "" {
		text += " (example: " + p.Example + ")"
	}
	return text
}

// shorten cuts a long value at its end. A path, also in a URL, is cut in the middle instead, which keeps the file's name.
func shorten(value string) string {
	if len(value) <= maxValueLen {
		return value
	}
	path, _, hasQuery := strings.Cut(value, "?")
	isPath := strings.ContainsAny(path, `/\`) && !strings.Contains(value, "\n")
	if !isPath || len(path) <= maxValueLen {
		return strings.ToValidUTF8(value[:maxValueLen], "") + "..."
	}
	const head = maxValueLen / 3
	short := strings.ToValidUTF8(path[:head]+"..."+path[len(path)-(maxValueLen-head):], "")
	if hasQuery {
		short += "?..."
	}
	return short
}

// Is reports whether target is [ErrInvalid].
func (Problem) Is(target error) bool { return target == ErrInvalid }

// List collects problems. The zero value is empty. Use [List.Err] to turn it into an error.
type List []Problem

// Add appends a problem with a setting. value must be masked already when it
// is a secret.
func (l *List) Add(setting, value, reason, example string) {
	*l = append(*l, Problem{Setting: setting, Value: value, Reason: reason, Example: example})
}

// Err returns nil if the list is empty, and the list otherwise. (An empty List returned directly as an error would not be
// nil.)
func (l List) Err() error {
	if len(l) == 0 {
		return nil
	}
	return l
}

// Error formats a single problem as its own line, and several as a heading followed by one line each.
func (l List) Error() string {
	if len(l) == 1 {
		return l[0].Error()
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d problems with the settings:", len(l))
	for _, p := range l {
		b.WriteString("\n  - ")
		b.WriteString(p.Error())
	}
	return b.String()
}

// Unwrap lets errors.As find a single Problem.
func (l List) Unwrap() []error {
	errs := make([]error, len(l))
	for i, p := range l {
		errs[i] = p
	}
	return errs
}

// Join returns the problems in errs, without duplicates.
func Join(errs ...error) List {
	var all List
	for _, err := range errs {
		for _, p := range FromError(err) {
			if !slices.Contains(all, p) {
				all = append(all, p)
			}
		}
	}
	return all
}

// FromError returns the problems that err carries, however deeply it is wrapped; nil
// when it carries none.
func FromError(err error) List {
	if l, ok := errors.AsType[List](err); ok {
		return l
	}
	if p, ok := errors.AsType[Problem](err); ok {
		return List{p}
	}
	return nil
}
