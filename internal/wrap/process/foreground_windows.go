package process

import "os"

// A signalProbe does nothing on Windows: the console delivers Ctrl-C to every attached process.
type signalProbe struct{}

func (signalProbe) start() {}

func (signalProbe) waitReady() {}

func (signalProbe) stop() {}

func (signalProbe) reachedCommand(os.Signal, *os.Process) bool { return true }

type terminalProxy struct{}

func canProxyTerminal() bool { return false }

func newTerminalProxy(*os.File) *terminalProxy { return nil }

func (*terminalProxy) start(*os.Process) {}

func (*terminalProxy) close() {}

func (*Supervisor) watchChildren() (stop func()) { return func() {} }

// RaiseExitSignal does nothing: on Windows a process always ends with an exit code.
func RaiseExitSignal(*os.ProcessState) {}
