package consumer

import (
	"errors"

	"github.com/logbraid/logbraid/pkg/record"
)

// Deprecated: Use [record.Record].
type Record = record.Record

// Errors that Records yields after Close, and while another iteration is under way.
//
// Deprecated: Both are mistakes of the caller; treat every error other than a *[Gap] as final.
var (
	ErrClosed = errClosed
	ErrBusy   = errBusy
)

// Continues reports whether the iteration continues after an error that it yielded.
//
// Deprecated: Use errors.As with a *[Gap].
func Continues(err error) bool {
	var gap *Gap
	return errors.As(err, &gap)
}
