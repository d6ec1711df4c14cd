//go:build !linux

package process

import (
	"os"
	"time"
)

// A suspension needs waitid, which Go lacks here. Ctrl-Z stops this process and the command at the same time.
type suspension struct{}

func (*suspension) catch(chan<- os.Signal) {}

func (*suspension) note(os.Signal, time.Time, *Child) {}

func (*suspension) follow(*Child) {}
