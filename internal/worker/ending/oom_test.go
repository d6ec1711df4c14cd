package ending

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/base/memory"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestNewOOMKillsAreCountedFromCgroup(t *testing.T) {
	const (
		v1 = "oom_kill_disable 0\nunder_oom 0\noom_kill %d\n"
		v2 = "low 0\nhigh 0\nmax 31\noom 9\noom_kill %d\noom_group_kill 0\n"
	)
	for name, c := range map[string]struct {
		groups, file, text string
		want               uint64
	}{
		"version 1":             {"5:cpu:/\n4:memory:/a/b\n", "memory/a/b/memory.oom_control", v1, 2},
		"both versions":         {"0::/x\n4:memory:/a\n", "memory/a/memory.oom_control", v1, 2},
		"a container":           {"4:memory:/docker/1f3a\n", "memory/memory.oom_control", v1, 2},
		"version 2":             {"0::/a/b\n", "a/b/memory.events", v2, 2},
		"counted in the parent": {"0::/a/b\n", "a/memory.events", v2, 2},
		"an old kernel":         {"4:memory:/\n", "memory/memory.oom_control", "oom_kill_disable %d\n", 0},
		"no file":               {"0::/a\n", "b/memory.events", v2, 0},
		"no cgroups":            {"", "memory.events", v2, 0},
	} {
		mount := t.TempDir()
		count := func(n int) {
			file := filepath.Join(mount, c.file)
			testutil.Must(t, os.MkdirAll(filepath.Dir(file), 0o755))
			testutil.Must(t, os.WriteFile(file, fmt.Appendf(nil, c.text, n), 0o644))
		}
		count(3)
		w := watchCgroup(memory.ParseCgroup(mount, c.groups))
		if got := w.claimKills(); got != 0 {
			t.Errorf("%s: %d kills at the start", name, got)
		}
		count(5)
		for death, want := range []uint64{c.want, c.want, 0} { // two kills explain two deaths
			if got := w.claimKills(); got != want {
				t.Errorf("%s: death %d has %d kills, want %d", name, death+1, got, want)
			}
		}
	}
}
