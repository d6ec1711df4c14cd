//go:build unix

package ring

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An empty file belongs to a process that is still creating it, or that died right after creating it.
func TestAbandonedEmptyFileIsRemoved(t *testing.T) {
	path := filepath.Join(t.TempDir(), FileName(testID))
	making, err := createAndLock(path)
	testutil.Must(t, err)
	if _, _, err := Stat(path); !errors.Is(err, ErrEmptyFile) {
		t.Errorf("a file that is being made: %v", err)
	}
	if _, _, err := OpenLeftover(path); !errors.Is(err, ErrInUse) {
		t.Errorf("a file that is being made: %v", err)
	}
	testutil.Must(t, making.Close())
	if _, _, err := OpenLeftover(path); !errors.Is(err, ErrEmptyFile) {
		t.Errorf("a file whose owner died: %v", err)
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file whose owner died is left: %v", err)
	}
}

// Workers create their files while others drain those of dead workers. That must not make any start fail.
func TestCreateSucceedsDuringConcurrentDrains(t *testing.T) {
	path := filepath.Join(t.TempDir(), FileName(testID))
	stop := make(chan struct{})
	var drainers sync.WaitGroup
	for range 4 {
		drainers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
					if r, _, err := OpenLeftover(path); err == nil {
						t.Error("a living process's file was taken")
						_ = r.Close()
					}
				}
			}
		})
	}
	for range 400 {
		r, err := Create(path, minCapacity, Owner{Identity: testID, SubjectPrefix: "logs"})
		if err != nil {
			t.Error(err)
			break
		}
		if err := r.Remove(); err != nil {
			t.Error(err)
		}
	}
	close(stop)
	drainers.Wait()
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("left behind: %v", err)
	}
}
