// Package search is the demo's job under the path that earlier releases had.
//
// Deprecated: copy internal/ui/search, which is an example and no API.
package search

import (
	"io"

	demo "github.com/logbraid/logbraid/internal/ui/search"
)

// DefaultSeed chooses the prices of the demo.
const DefaultSeed = demo.DefaultSeed

type (
	// A Display shows the progress of a job.
	Display = demo.Display
	// A Job is a parameter search.
	Job = demo.Job
	// Params are those of one trial.
	Params = demo.Params
	// A Summary is the result of a job.
	Summary = demo.Summary
)

// Handlers returns the demo's handlers for a log directory.
func Handlers(dir string) []string { return demo.Handlers(dir) }

// Work runs one trial.
func Work(seed uint64, trial int, out io.Writer) error { return demo.Work(seed, trial, out) }
