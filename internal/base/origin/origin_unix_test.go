//go:build unix

package origin

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
)

func TestHiddenWrapperIsLocalIfItReadsStderr(t *testing.T) {
	var st syscall.Stat_t
	if err := syscall.Fstat(2, &st); err != nil {
		t.Fatal(err)
	}
	for stderr, want := range map[string]Place{fmt.Sprintf("%d:%d", st.Dev, st.Ino): Here, "another pipe": Hidden, "": Hidden} {
		dir := filepath.Join(t.TempDir(), "missing")
		env := map[string]string{RelayVariable: dir, RelayVariable + Suffix: "1,,other host,,," + dir, StderrVariable: stderr}
		if got := OfRelay(func(name string) string { return env[name] }); got != want {
			t.Errorf("stderr %q: got place %d, want %d", stderr, got, want)
		}
	}
}
