//go:build integration

package programs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// memoryCgroup makes a cgroup with a memory limit, and returns its cgroup.procs.
func memoryCgroup(t *testing.T, limit string) string {
	groups, _ := os.ReadFile("/proc/self/cgroup")
	var parent string
	var settings map[string]string
	if _, rest, ok := strings.Cut(string(groups), ":memory:"); ok {
		group, _, _ := strings.Cut(rest, "\n")
		parent, settings = "/sys/fs/cgroup/memory"+group, map[string]string{"memory.limit_in_bytes": limit, "memory.swappiness": "0", "memory.oom_control": "0"}
	} else if group, ok := strings.CutPrefix(strings.TrimSpace(string(groups)), "0::"); ok {
		// In version 2 a cgroup with processes cannot pass a controller to its children, so the new one is a sibling.
		// A container needs --cgroupns=host to see the parent.
		parent, settings = "/sys/fs/cgroup"+filepath.Dir(group), map[string]string{"memory.max": limit, "memory.swap.max": "0"}
	} else {
		t.Skip("no memory cgroup on this machine")
	}
	dir, err := os.MkdirTemp(parent, "logbraid-test-")
	if err != nil {
		t.Skipf("cannot make a cgroup: %v", err)
	}
	t.Cleanup(func() { harness.Until(t, "the cgroup to be empty", func() bool { return os.Remove(dir) == nil }) })
	for name, value := range settings {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(value), 0); err != nil {
			t.Skipf("cannot limit the memory of a cgroup: %v", err)
		}
	}
	return filepath.Join(dir, "cgroup.procs")
}

func TestOutOfMemoryKill(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, wrapper := range []string{"run", "exec"} {
		t.Run(wrapper, func(t *testing.T) {
			j := newJob(t)
			procs := memoryCgroup(t, "128M")
			if wrapper == "exec" {
				j.startRemoteMaster()
			}
			// The second is killed in a cgroup whose count is no longer 0.
			for _, script := range []string{"echo 1000 >/proc/self/oom_score_adj; exec dd if=/dev/zero of=/dev/null bs=512M count=1", "kill -KILL $$"} {
				j.program(append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, procs}, j.logbraid(wrapper, "--", "sh", "-c", script)...)...).Wait()
			}
			all := j.log()
			j.equal(fmt.Sprint(all), len(all) == 2 && all[0].has(`"signal":"SIGKILL","oom_kills":1`) && all[1].has("SIGKILL") && !all[1].has("oom_kills"), true)
		})
	}
}
