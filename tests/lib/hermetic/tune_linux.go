package hermetic

import (
	"os"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TuneForManyProcesses may re-execute the test binary, so TestMain must call it first.
//
// It gives the default tier SCHED_BATCH and a timer slack of 1 ms, which every child inherits. The tests start
// thousands of Go processes, whose runtime polls every 20 µs at first; in a virtual machine those wake-ups take a sixth of the
// CPU time. The other tiers and benchmarks keep the usual scheduling, and so does a binary that a debugger has started.
func TuneForManyProcesses() {
	args := strings.Join(os.Args, " ")
	underGoTest := strings.Contains(args, "-test.paniconexit0")
	if long.Thorough() || !underGoTest || strings.Contains(args, "-test.bench") {
		return
	}
	self, err := os.Executable()
	if err != nil {
		return
	}
	// Both settings belong to a thread. Only exec passes them to the runtime's own threads. After an error the tests are just slower.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	attr, err := unix.SchedGetAttr(0, 0)
	if err != nil || attr.Policy != unix.SCHED_NORMAL {
		return
	}
	attr.Policy = unix.SCHED_BATCH
	if unix.SchedSetAttr(0, attr, 0) == nil {
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(time.Millisecond), 0, 0, 0)
		_ = testutil.CacheInHugePages(self) // most children are this binary
		_ = unix.Exec(self, os.Args, os.Environ())
	}
}
