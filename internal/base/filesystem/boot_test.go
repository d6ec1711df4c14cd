//go:build linux || darwin || windows

package filesystem

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/machine"
)

// Without a boot id, recovery would treat every kill as a power loss. A nonexistent path has no mount id, like any path on
// Linux before 6.8.
func TestBootIDIsKnownWithoutMountID(t *testing.T) {
	dir := t.TempDir()
	alone, mounted := OS{}.BootID(filepath.Join(dir, "none")), OS{}.BootID(dir)
	if alone == "" || alone != machine.BootID() || !strings.HasPrefix(mounted, alone) {
		t.Errorf("boot %q, with the mount %q; the machine has %q", alone, mounted, machine.BootID())
	}
}
