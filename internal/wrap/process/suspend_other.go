//go:build !linux

package process

import (
	"os"
	"time"
)

// A suspension does nothing on these systems, where Go lacks waitid. Ctrl-Z stops this process and the command at the same
// time.
type suspension struct{}

func (*suspension) catch(chan<- os.Signal) {}

func (*suspension) onSignal(os.Signal, time.Time, *Child) {}

func (*suspension) suspendWith(*Child) {}
