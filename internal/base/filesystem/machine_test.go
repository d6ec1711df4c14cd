package filesystem

import "testing"

// A journal written by an earlier release must not look like one from before a power loss.
func TestSameBootAcceptsLegacyID(t *testing.T) {
	dir := t.TempDir()
	if bootID() == "" {
		t.Skip("this system has no boot id")
	}
	for boot, want := range map[string]bool{
		OS{}.BootID(dir):         true,
		bootID() + mountID(dir):  true,
		bootID() + "/ext4:0":     false,
		"another" + mountID(dir): false,
		"":                       false,
	} {
		if got := (OS{}).SameBoot(dir, boot); got != want {
			t.Errorf("SameBoot(%q) = %v, want %v", boot, got, want)
		}
	}
}
