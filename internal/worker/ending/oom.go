package ending

import (
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/logbraid/logbraid/internal/base/memory"
)

// An OOMWatch holds the count of out-of-memory kills in a process's cgroup at its start, to explain its ending later. The zero
// value has no count.
type OOMWatch struct {
	counterPath  string // path of the file with the count
	killsAtStart uint64
}

// WatchChildOOM returns an OOMWatch for a process that is about to start in this process's cgroup. It reads two small files on
// Linux.
func WatchChildOOM() OOMWatch { return watchCgroup(memory.CgroupOf("self")) }

// WatchProcessOOM is like [WatchChildOOM], for a process that is already running.
func WatchProcessOOM(pid int) OOMWatch { return watchCgroup(memory.CgroupOf(strconv.Itoa(pid))) }

// EndingOf is like the package-level [Of], and adds the out-of-memory kills since the start. Call it as soon as the process has
// ended. It returns nil for a process that was not waited for.
func (w OOMWatch) EndingOf(st *os.ProcessState) *ProcessEnd {
	if st == nil {
		return nil
	}
	return w.withOOMKills(Of(st))
}

// EndingOfCode is like [OOMWatch.EndingOf], for a Python exit code, which is negative for a signal.
func (w OOMWatch) EndingOfCode(code int64) *ProcessEnd {
	if code >= 0 {
		return &ProcessEnd{Status: int(code)}
	}
	return w.withOOMKills(ofSignal(int(-code)))
}

func (w OOMWatch) withOOMKills(e *ProcessEnd) *ProcessEnd {
	if e.Signal == "SIGKILL" {
		e.OOMKills = w.claimKills()
	}
	return e
}

// claimedKills is the set of out-of-memory kills that this process has already attributed to a death. The key is an OOMWatch with
// the count just before the kill.
var claimedKills sync.Map

// claimKills returns the number of out-of-memory kills since the start, and attributes one of them to this death. It returns 0 if
// all are attributed to other deaths.
func (w OOMWatch) claimKills() uint64 {
	now, _ := readOOMKills(w.counterPath)
	for n := w.killsAtStart; n < now; n++ {
		_, taken := claimedKills.LoadOrStore(OOMWatch{w.counterPath, n}, true)
		if !taken {
			return now - w.killsAtStart
		}
	}
	return 0
}

// watchCgroup finds the nearest counter file.
func watchCgroup(c memory.Cgroup) OOMWatch {
	for _, counter := range c.Files("memory.oom_control", "memory.events") {
		if n, ok := readOOMKills(counter); ok {
			return OOMWatch{counter, n}
		}
	}
	return OOMWatch{}
}

func readOOMKills(counter string) (n uint64, ok bool) {
	text, _ := os.ReadFile(counter)
	for line := range strings.Lines(string(text)) {
		if value, found := strings.CutPrefix(line, "oom_kill "); found {
			n, err := strconv.ParseUint(strings.TrimSpace(value), 10, 64)
			return n, err == nil
		}
	}
	return 0, false
}
