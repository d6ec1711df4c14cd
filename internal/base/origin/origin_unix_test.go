//go:build unix

package origin

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/base/machine"
)

func TestHiddenWrapperIsLocalIfItReadsStderr(t *testing.T) {
	var st syscall.Stat_t
	if err := syscall.Fstat(2, &st); err != nil {
		t.Fatal(err)
	}
	for stderr, want := range map[string]Place{fmt.Sprintf("%d:%d", st.Dev, st.Ino): Here, "another pipe": Hidden, "": Hidden} {
		dir := filepath.Join(t.TempDir(), "missing")
		stamp := "1,,other host,," + machine.ThisSite().Network + "," + dir // the same network, or being offline means a sandbox
		env := map[string]string{RelayVariable: dir, RelayVariable + Suffix: stamp, StderrVariable: stderr}
		if got := OfRelay(func(name string) string { return env[name] }); got != want {
			t.Errorf("stderr %q: got place %d, want %d", stderr, got, want)
		}
	}
}
