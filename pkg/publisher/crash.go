package publisher

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
)

// The runtime has one crash output per process: the first publisher's.
var crashTaken atomic.Bool

// watchCrash has the Go runtime write into a file what ends the process: a panic that nobody recovers, a
// concurrent map write, a signal. It is not a record yet: the process is past making one. Whoever delivers
// the leftover makes it. watchCrash reports false where there is nothing to watch with, or somebody else does.
func (p *Publisher) watchCrash() bool {
	if p.ring.Path() == "" || p.cfg.NoCrashOutput || p.cfg.stderrLogged || !crashTaken.CompareAndSwap(false, true) {
		return false
	}
	f, err := os.OpenFile(sender.CrashPath(p.ring.Path()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		err = errors.Join(debug.SetCrashOutput(f, debug.CrashOptions{}), f.Close()) // it keeps a duplicate
	}
	if err != nil {
		p.logError("set crash output", err)
		crashTaken.Store(false)
	}
	return err == nil
}

// unwatchCrash gives the crash output back. The file is empty: we live.
func (p *Publisher) unwatchCrash(buffer string) {
	p.logError("unset crash output", debug.SetCrashOutput(nil, debug.CrashOptions{}))
	path := sender.CrashPath(buffer)
	if st, err := os.Stat(path); err == nil && st.Size() == 0 {
		p.logError("remove crash output", os.Remove(path))
	}
	crashTaken.Store(false)
}

// logPanic makes a record of a panic that goes on. The caller is the function that has recovered it.
func (p *Publisher) logPanic(v any) {
	if p.cfg.stderrLogged { // the supervisor makes a record of what the runtime prints
		return
	}
	line := encode.GetLine()
	line.Start(time.Now(), record.Fatal, "", fmt.Sprintf("panic: %v", v))
	line.Prefix(p.fields)
	line.Stack(string(debug.Stack()))
	p.emit(line)
}
