package process

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
)

// StopSignals end the program. The console brings Ctrl-C to every process that
// is attached to it, so the children have it already.
var StopSignals = []os.Signal{os.Interrupt}

var request = os.Interrupt

// NotifyAll relays every signal that there is.
func NotifyAll(c chan<- os.Signal) { signal.Notify(c, StopSignals...) }

// Stops reports whether sig ends the session.
func Stops(os.Signal) bool { return true }

func terminal(*exec.Cmd) (ours, theirs *os.File, err error) { return nil, nil, errors.ErrUnsupported }

func isHangup(error) bool { return false }

func ownGroup(*exec.Cmd) {}

// signalGroup ends the child when told to kill; other signals do not exist here.
func signalGroup(p *os.Process, sig os.Signal) error {
	if sig == os.Kill {
		return p.Kill()
	}
	return nil
}

func ExitCode(st *os.ProcessState) int { return st.ExitCode() }

// SignalCode is what a shell elsewhere shows for Ctrl-C.
func SignalCode(os.Signal) int { return 130 }

func SignalName(sig os.Signal) string { return sig.String() }

func SurvivePipe() {}
