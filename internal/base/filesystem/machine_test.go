package filesystem

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/machine"
)

// A journal written by an earlier release must not look like one from before a power loss.
func TestSameBootAcceptsLegacyID(t *testing.T) {
	dir := t.TempDir()
	if machine.BootID() == "" {
		t.Skip("this system has no boot id")
	}
	for boot, want := range map[string]bool{
		OS{}.BootID(dir):                true,
		machine.BootID() + mountID(dir): true,
		machine.BootID() + "/ext4:0":    false,
		"another" + mountID(dir):        false,
		"":                              false,
	} {
		if got := (OS{}).SameBoot(dir, boot); got != want {
			t.Errorf("SameBoot(%q) = %v, want %v", boot, got, want)
		}
	}
}

func TestLockFileFormatOfMachine(t *testing.T) {
	text := string(LockHolder{ID: "1", Machine: machine.Machine{Boot: "b1", Host: "n1"}}.encode())
	if want := `"machine":{"Boot":"b1","Host":"n1"}`; !strings.Contains(text, want) {
		t.Errorf("got %q, want it to contain %s", text, want)
	}
}
