package sender

import (
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Report describes what [Drain] found and did.
type Report struct {
	Runs       []Run        `json:"runs"`                 // runs of dead processes that were fully delivered
	InUse      int          `json:"in_use"`               // files whose owner is alive, or that another drainer holds
	Leased     int          `json:"leased,omitempty"`     // of those, files whose owner on another machine was alive within ring.LeaseDuration
	Unreadable []string     `json:"unreadable,omitempty"` // unreadable files, by the name under which they were set aside
	OtherLogs  []KeptBuffer `json:"other_logs,omitempty"` // files of dead processes that are not known to belong to the target
}

// A Run is the result of draining a dead process's buffer.
type Run struct {
	record.Identity
	PID      int       `json:"pid"`
	Started  time.Time `json:"started"`
	Last     uint64    `json:"last"`              // the last seq of the run
	Sent     uint64    `json:"sent"`              // records acknowledged in this drain; some may have been acknowledged before
	Skipped  uint64    `json:"skipped,omitempty"` // records that the log has skipped; the files are then kept
	Dropped  uint64    `json:"dropped"`           // of the whole run
	Closed   bool      `json:"closed"`            // its publisher was closed before everything was delivered
	Crash    string    `json:"crash,omitempty"`   // message of the crash record, if there was a crash output
	Damage   string    `json:"damage,omitempty"`  // what was wrong with the file; it was then set aside under SetAside
	SetAside string    `json:"set_aside,omitempty"`
	// PowerLoss is set if the file was open when its machine or disk went down, or the disk refused even its header. The
	// run may then have gone beyond Last.
	PowerLoss bool `json:"power_loss,omitempty"`

	Host   string    `json:"-"` // on which the process ran
	Fields string    `json:"-"` // constant fields of the process
	Ended  time.Time `json:"-"` // when its buffer was last written
}

// An UndeliveredError reports that a buffer could not be delivered. The file is left in place.
type UndeliveredError struct {
	Records uint64 // not acknowledged
	Path    string // of the buffer file
	cause   error
}

func (e *UndeliveredError) Error() string {
	return fmt.Sprintf("%s of a dead process %s kept in %s: %v",
		english.Count(e.Records, "record", "records"), english.Plural(e.Records, "is", "are"), e.Path, e.cause)
}

// Unwrap returns the cause.
func (e *UndeliveredError) Unwrap() error { return e.cause }
