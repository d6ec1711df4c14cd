package process

import "os"

// A signalProbe needs no process on Windows: the console delivers Ctrl-C to a foreground command.
type signalProbe struct{ foreground bool }

func (p *signalProbe) start(foreground bool) { p.foreground = foreground }

func (*signalProbe) waitReady() {}

func (*signalProbe) stop() {}

func (p *signalProbe) gotToo(os.Signal, func() bool) bool { return p.foreground }

func (*signalProbe) standsFor(*os.Process) bool { return true }

type terminalProxy struct{}

func canProxyTerminal() bool { return false }

func newTerminalProxy(*os.File) *terminalProxy { return nil }

func (*terminalProxy) start(*os.Process) {}

func (*terminalProxy) close() {}

func (*Supervisor) watchChildren() (stop func()) { return func() {} }

// RaiseExitSignal does nothing: on Windows a process always ends with an exit code.
func RaiseExitSignal(*os.ProcessState) {}
