package process

import "os"

// A witness is not needed: the console brings Ctrl-C to every process that is attached to it.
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

// DieAs does nothing: a process ends with an exit code here.
func DieAs(*os.ProcessState) {}
