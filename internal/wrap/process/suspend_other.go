//go:build !linux

package process

import (
	"os"
	"time"
)

// A suspendHandler does nothing on these systems, where Go lacks waitid. Ctrl-Z stops this process and the command at the same
// time.
type suspendHandler struct{}

func (*suspendHandler) catch(chan<- os.Signal) {}

func (*suspendHandler) onSignal(os.Signal, time.Time, *Child) {}

func (*suspendHandler) suspendIfStopped(*Child) {}
