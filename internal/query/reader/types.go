package reader

import (
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/query/source/external"
)

// The types in the methods of a Log, so that its callers need only this package.
type (
	SourceInfo  = source.Info
	Request     = source.Request
	Selection   = source.Selection
	ReadOptions = source.ReadOptions
	Result      = source.Result
	Answer      = source.Answer
	Batch       = source.Batch
	Cursor      = source.Cursor
	Ref         = source.Ref
	Page        = source.Page
	PageRecord  = source.PageRecord
	Job         = source.Job
	JobEnding   = source.JobEnding
	JobMark     = source.JobMark
	JobWindow   = source.JobWindow
	Status      = source.Status
)

// The statuses of a job.
const (
	Running = source.Running
	OK      = source.OK
	Failed  = source.Failed
	Killed  = source.Killed
	Ended   = source.Ended
	Died    = source.Died
	Unknown = source.Unknown
)

// The errors that callers distinguish.
var (
	ErrNoLog = source.ErrNoLog
	ErrNoJob = source.ErrNoJob
)

// Stdin is the path that means standard input.
const Stdin = external.Stdin

// ExternalApp is the app of the records in another program's file.
const ExternalApp = source.ExternalApp
