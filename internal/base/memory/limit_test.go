package memory

import (
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLimitFollowsCgroup(t *testing.T) {
	const (
		none   = math.MaxInt64
		fitted = 400_000_000 + ballastSize
		v1     = "memory/memory.limit_in_bytes"
	)
	type files = map[string]string
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(none))
	for name, c := range map[string]struct {
		groups string
		files  files
		want   int64
	}{
		"v1 container":  {"4:memory:/docker/1f3a\n0::/\n", files{v1: "500000000"}, fitted},
		"v2 container":  {"0::/\n", files{"memory.max": "500000000"}, fitted},
		"lower parent":  {"0::/a/b\n", files{"a/b/memory.max": "900000000", "a/memory.max": "500000000"}, fitted},
		"higher parent": {"0::/a/b\n", files{"a/b/memory.max": "500000000", "a/memory.max": "900000000"}, fitted},
		"v1 unlimited":  {"4:memory:/\n", files{v1: "9223372036854771712"}, none},
		"v2 unlimited":  {"0::/\n", files{"memory.max": "max"}, none},
		"no cgroups":    {"", files{"memory.max": "500000000"}, none},
	} {
		mount := t.TempDir()
		for file, text := range c.files {
			file = filepath.Join(mount, file)
			testutil.Must(t, os.MkdirAll(filepath.Dir(file), 0o755))
			testutil.WriteFile(t, file, text+"\n")
		}
		restore := FitInto(ParseCgroup(mount, c.groups))
		if got := debug.SetMemoryLimit(-1); got != c.want {
			t.Errorf("%s: got the limit %d, want %d", name, got, c.want)
		}
		restore()
		if got := debug.SetMemoryLimit(-1); got != none || BallastBytes() != 0 {
			t.Errorf("%s: got the limit %d and a ballast of %d after restore, want neither", name, got, BallastBytes())
		}
	}
}
