package filesystem

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A second Lock fails with an error that names the holder, until the first is closed.
func TestSecondLockFailsAndNamesHolder(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "lock")
	first, err := OS{}.Lock(path)
	testutil.Must(t, err)
	_, err = OS{}.Lock(path)
	if !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), fmt.Sprintf("process %d since 2", os.Getpid())) || !strings.HasSuffix(err.Error(), filepath.Dir(dir)) {
		t.Error(err)
	}
	testutil.Must(t, first.Close())
	second, err := OS{}.Lock(path)
	testutil.Must(t, err)
	_ = second.Close()
}
