package filesystem

import "testing"

func TestIsOnRootMount(t *testing.T) {
	if !isMountPoint("/proc") {
		t.Skip("needs Linux 5.8")
	}
	for path, want := range map[string]bool{"/etc": true, "/proc": false, "/not there": false, "": false} {
		if got := IsOnRootMount(path); got != want {
			t.Errorf("%q: got %v, want %v", path, got, want)
		}
	}
}
