package filesystem

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A second Lock fails with an error that names the holder, until the first is closed.
func TestSecondLockFailsAndNamesHolder(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "lock")
	first, err := OS{}.Lock(path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = OS{}.Lock(path)
	if !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), fmt.Sprintf("process %d since 2", os.Getpid())) || !strings.HasSuffix(err.Error(), filepath.Dir(dir)) {
		t.Error(err)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	second, err := OS{}.Lock(path)
	if err != nil {
		t.Fatal(err)
	}
	_ = second.Close()
}
