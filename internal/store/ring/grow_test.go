package ring

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func createUnlimited(t *testing.T, dir string) *Ring {
	t.Helper()
	r, err := Create(filepath.Join(dir, FileName(testID)), minCapacity, Owner{Identity: testID, UnlimitedBuffer: true})
	testutil.Must(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// releaseBatches releases at most the given number of batches, and returns their lines.
func releaseBatches(t *testing.T, r *Ring, batches int) (all []byte) {
	t.Helper()
	for range batches {
		testutil.Must(t, r.AdvanceSegment())
		lines, b, ok := r.PeekBatch(5000, 100)
		if !ok {
			break
		}
		all = append(all, lines...)
		r.Release(b.Last)
	}
	return all
}

func reopen(t *testing.T, r *Ring) *Ring {
	t.Helper()
	_ = r.Close()
	r, _, err := OpenLeftover(r.Path())
	testutil.Must(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// The owner appends and releases at random and dies; so do its drainers.
func TestUnlimitedRingLosesNoRecord(t *testing.T) {
	for seed := range uint64(8) {
		random, dir := rand.New(rand.NewPCG(seed, 5)), t.TempDir()
		r := createUnlimited(t, dir)
		var held []byte
		for range 10 {
			var ok bool
			if held, ok = bytes.CutPrefix(held, releaseBatches(t, r, random.IntN(40))); !ok {
				t.Fatalf("seed %d: other lines come out than went in", seed)
			}
			for range random.IntN(150) {
				b := body(record.Info, random.IntN(2000), "m")
				held = append(held, line(b, mustAppend(t, r, b))...)
			}
		}
		if _, s, err := Stat(r.Path()); err != nil || int(s.Pending) != bytes.Count(held, []byte("\n")) {
			t.Fatalf("seed %d: a glance finds %d, %v", seed, s.Pending, err)
		}
		for delivered := 0; delivered < len(held); {
			r = reopen(t, r)
			got := releaseBatches(t, r, 12)
			at := bytes.Index(held, got)
			if at < 0 || at > delivered || at+len(got) <= delivered || r.DamagedCount() > 0 {
				t.Fatalf("seed %d: after %d bytes a drainer sends %d from %d on", seed, delivered, len(got), at)
			}
			delivered = at + len(got)
		}
		if files, _ := os.ReadDir(dir); len(files) > 2 {
			t.Errorf("seed %d: %d files for no record", seed, len(files))
		}
		if err := errors.Join(r.Remove(), os.Remove(dir)); err != nil {
			t.Error(err)
		}
	}
}

func TestMissingSegmentLosesOnlyItsRecords(t *testing.T) {
	for _, dead := range []bool{false, true} {
		r := createUnlimited(t, t.TempDir())
		for i := range 200 {
			mustAppend(t, r, body(record.Info, 500, fmt.Sprint(i)))
		}
		missing := int(r.extraSegments[3].first - r.extraSegments[2].first)
		testutil.Must(t, os.Remove(r.extraSegments[2].filePath))
		if dead {
			r = reopen(t, r)
		}
		if n := bytes.Count(releaseBatches(t, r, 1000), []byte("\n")); n != 200-missing || r.DamagedCount() != missing {
			t.Errorf("%d records and %d damaged, of which %d were removed", n, r.DamagedCount(), missing)
		}
	}
}

// Closing the ring frees the lock, which simulates a live owner where locks are local to each machine.
func TestOpenLeftoverRespectsLease(t *testing.T) {
	here, there := machine.This(), machine.Machine{Boot: "another", Host: "node7"}
	for name, c := range map[string]struct {
		machine                machine.Machine
		mount                  string
		silent, sealed, leased bool
	}{
		"another machine":        {machine: there, leased: true},
		"another mount":          {machine: here, mount: "1", leased: true},
		"another machine, dead":  {machine: there, silent: true},
		"another machine, ended": {machine: there, sealed: true},
		"a replica on this host": {machine: here},
	} {
		dir := t.TempDir()
		r := createIn(t, dir)
		r.info.Machine, r.info.mount = c.machine, deviceOf(dir)+c.mount
		header, _ := r.info.encodeHeader()
		copy(r.header, header)
		copy(r.mem, header)
		if c.sealed {
			r.Seal()
		}
		err := os.Chtimes(r.Path(), time.Time{}, time.Now().Add(-LeaseDuration))
		if !c.silent {
			_, err = r.Maintain()
		}
		testutil.Must(t, errors.Join(err, r.Close()))
		if r, _, err = OpenLeftover(r.Path()); err == nil {
			err = r.Close()
		}
		if errors.Is(err, ErrLeased) != c.leased || !c.leased && err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

type lockedBySMB struct{}

func (lockedBySMB) ReadAt([]byte, int64) (int, error) { return 0, os.ErrPermission }

func TestMandatoryLockMeansInUse(t *testing.T) {
	if _, _, err := readHeader(lockedBySMB{}); !errors.Is(err, ErrInUse) {
		t.Error(err)
	}
}

func TestMaintainRestoresDeletedSegments(t *testing.T) {
	needs.Unix(t, "remove a file that is mapped")
	r := createUnlimited(t, t.TempDir())
	var held []byte
	for range 200 {
		b := body(record.Info, 500, "m")
		held = append(held, line(b, mustAppend(t, r, b))...)
	}
	sent := releaseBatches(t, r, 6)
	testutil.Must(t, errors.Join(os.Remove(r.Path()), os.Remove(r.newestSegment().filePath)))
	if restored, err := r.Maintain(); !restored {
		t.Fatal(err)
	}
	if got := append(sent, releaseBatches(t, reopen(t, r), 1000)...); !bytes.Equal(got, held) {
		t.Errorf("%d bytes of %d", len(got), len(held))
	}
}

func TestWritePendingWritesWhatADrainWouldSend(t *testing.T) {
	for _, released := range []int{0, 3, 30} {
		r := createUnlimited(t, t.TempDir())
		for range 600 {
			mustAppend(t, r, body(record.Info, 1000, "m"))
		}
		releaseBatches(t, r, released)
		damaged := r.extraSegments[1].filePath
		r = reopen(t, r)
		testutil.Must(t, os.Truncate(damaged, int64(r.layout.dataOffset())+5000))

		var got bytes.Buffer
		testutil.Must(t, r.WritePending(&got))
		want := releaseBatches(t, r, 1000)
		if len(want) < 3*minCapacity || !bytes.Equal(got.Bytes(), want) {
			t.Errorf("after %d batches: got %d bytes, want the %d of several segments", released, got.Len(), len(want))
		}
	}
}
