package publisher

import (
	"errors"
	"os"
	"runtime/debug"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/worker/sender"
)

// The runtime has one crash output per process: the first publisher's.
var crashTaken atomic.Bool

// watchCrash has the Go runtime write into a file what ends the process: a panic that nobody recovers, a
// concurrent map write, a signal. It is not a record yet: the process is past making one. Whoever delivers
// the leftover makes it. watchCrash reports false where there is nothing to watch with, or somebody else does.
func (p *Publisher) watchCrash() bool {
	if p.ring.Path() == "" || p.cfg.NoCrashOutput || !crashTaken.CompareAndSwap(false, true) {
		return false
	}
	f, err := os.OpenFile(sender.CrashPath(p.ring.Path()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		err = errors.Join(debug.SetCrashOutput(f, debug.CrashOptions{}), f.Close()) // it keeps a duplicate
	}
	if err != nil {
		p.complain("set crash output", err)
		crashTaken.Store(false)
	}
	return err == nil
}

// unwatchCrash gives the crash output back. The file is empty: we live.
func (p *Publisher) unwatchCrash() {
	p.complain("unset crash output", debug.SetCrashOutput(nil, debug.CrashOptions{}))
	path := sender.CrashPath(p.ring.Path())
	if st, err := os.Stat(path); err == nil && st.Size() == 0 {
		p.complain("remove crash output", os.Remove(path))
	}
	crashTaken.Store(false)
}
