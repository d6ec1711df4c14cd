package ring

import (
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestInUseDoesNotBlockOpenLeftover(t *testing.T) {
	f := Snapshot{Path: filepath.Join(t.TempDir(), FileName(testID))}
	r, err := Create(f.Path, minCapacity, Owner{Identity: testID})
	testutil.Must(t, err)
	_, err = r.Append(body(record.Info, 200, "the end"), 100)
	if !f.InUse() {
		t.Error("a living owner is not seen")
	}
	if err := errors.Join(err, r.Close()); err != nil || f.InUse() {
		t.Fatalf("%v, or the file has an owner after Close", err)
	}
	if lines, err := f.Peek(); err != nil || len(lines) != 1 {
		t.Errorf("Peek: %q, %v", lines, err)
	}

	var stop atomic.Bool
	var poller sync.WaitGroup
	defer poller.Wait()
	defer stop.Store(true)
	poller.Go(func() {
		for !stop.Load() {
			f.InUse()
		}
	})
	for range 100 {
		leftover, _, err := OpenLeftover(f.Path)
		testutil.Must(t, err)
		_ = leftover.Close()
	}
}
