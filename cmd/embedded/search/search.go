// Package search exposes the demo's job under the import path of earlier releases.
//
// Deprecated: copy internal/ui/demo, which is an example and not an API.
package search

import (
	"io"

	"github.com/logbraid/logbraid/internal/ui/demo"
)

// DefaultSeed is the default random seed for the demo's prices.
const DefaultSeed = demo.DefaultSeed

type (
	// A Display shows the progress of a job.
	Display = demo.Display
	// A Job is a parameter search.
	Job = demo.Job
	// Params are the parameters of one trial.
	Params = demo.Params
	// A Summary is the result of a job.
	Summary = demo.Summary
)

// Handlers returns the demo's handlers for a log directory.
func Handlers(dir string) []string { return demo.HandlerURLs(dir) }

// Work runs one trial.
func Work(seed uint64, trial int, out io.Writer) error { return demo.WorkerMain(seed, trial, out) }
