//go:build !linux

package relay

import (
	"errors"
	"os"

	"github.com/logbraid/logbraid/internal/worker/output"
)

// inheritedState returns "", so no relay joins a pool, and the other functions have no effect.
func inheritedState() string { return "" }

func replySocket() (ours, theirs *os.File, err error) { return nil, nil, errors.ErrUnsupported }
func sendEnds(*os.File, []output.ReadEnd) error       { return errors.ErrUnsupported }
func receiveEnds(*os.File, int) []*os.File            { return nil }
func openDescriptors() []int                          { return nil }
func dropStrayDescriptors(int)                        {}
