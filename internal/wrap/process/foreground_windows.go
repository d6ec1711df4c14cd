package process

import "os"

// A witness does nothing on Windows: the console delivers Ctrl-C to every attached process.
type witness struct{}

func (witness) start() {}

func (witness) ready() {}

func (witness) stop() {}

func (witness) reached(os.Signal, *os.Process) bool { return true }

type terminalProxy struct{}

func canProxyTerminal() bool { return false }

func newTerminalProxy(*os.File) *terminalProxy { return nil }

func (*terminalProxy) start(*os.Process) {}

func (*terminalProxy) close() {}

func (*Supervisor) watchChildren() (stop func()) { return func() {} }

// DieAs does nothing: on Windows a process always ends with an exit code.
func DieAs(*os.ProcessState) {}
