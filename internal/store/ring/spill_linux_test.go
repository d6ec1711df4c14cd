package ring

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A spillRig is a ring on a small disk, and the lines that it must hold.
type spillRig struct {
	*testing.T
	disk   string
	copies string // for missingAfterKill
	ring   *Ring
	held   []byte
}

func newSpillRig(t *testing.T) *spillRig {
	return &spillRig{T: t, disk: mountTmpfs(t, 4<<10), copies: mountTmpfs(t, 256<<10)}
}

func (g *spillRig) dir() string { return filepath.Join(g.disk, "buffers") }

func (g *spillRig) create(size int, unlimited bool) {
	r, err := CreateOrSpill(filepath.Join(g.dir(), FileName(testID)), size, Owner{Identity: testID, UnlimitedBuffer: unlimited, LeavesRoom: unlimited})
	testutil.Must(g, err)
	g.ring = r
	g.Cleanup(func() { _ = r.Close() })
}

// setFreePages fills the disk except for the given number of pages. With -1 it deletes the filler.
func (g *spillRig) setFreePages(pages int) {
	name := filepath.Join(g.disk, "filler")
	testutil.Must(g, os.RemoveAll(name))
	var st unix.Statfs_t
	testutil.Must(g, unix.Statfs(g.disk, &st))
	if n := int64(st.Bavail)*int64(st.Bsize) - int64(pages)*pageSize; pages >= 0 && n > 0 {
		f, err := os.Create(name)
		testutil.Must(g, err)
		testutil.Must(g, errors.Join(unix.Fallocate(int(f.Fd()), 0, 0, n), f.Close()))
	}
}

// add appends up to n records, and returns how many had room.
func (g *spillRig) add(n, size, quota int) int {
	for i := range n {
		b := body(record.Info, size, fmt.Sprint(i))
		seq, err := g.ring.Append(b, quota)
		if errors.Is(err, ErrFull) {
			return i
		}
		testutil.Must(g, err)
		g.held = append(g.held, line(b, seq)...)
	}
	return n
}

func (g *spillRig) deliver(batches int) {
	g.Helper()
	rest, ok := bytes.CutPrefix(g.held, releaseBatches(g.T, g.ring, batches))
	if !ok {
		g.Fatal("other lines come out than went in")
	}
	g.held = rest
}

func (g *spillRig) check() {
	_, err := g.ring.Maintain()
	testutil.Must(g, err)
}

// missingAfterKill checks what a drainer would find after a kill now: only unaltered lines, in order, and a count of all
// others or a marker. If the ring is durable, none is missing. It returns how many are missing.
func (g *spillRig) missingAfterKill() (missing int) {
	g.Helper()
	dir, err := os.MkdirTemp(g.copies, "")
	testutil.Must(g, err)
	defer os.RemoveAll(dir)
	testutil.Must(g, os.CopyFS(dir, os.DirFS(g.dir())))
	path, want := filepath.Join(dir, FileName(testID)), slices.Collect(bytes.Lines(g.held))
	if _, _, err := OpenLeftover(spillMarkerPath(path)); errors.Is(err, ErrBadHeader) != g.ring.headerSpilled {
		g.Fatalf("detached: %v; the marker: %v", g.ring.headerSpilled, err)
	}
	if g.ring.headerSpilled {
		return len(want)
	}
	r, _, err := OpenLeftover(path)
	testutil.Must(g, err)
	defer r.Close()
	for got := range bytes.Lines(releaseBatches(g.T, r, 1<<20)) {
		at := slices.IndexFunc(want, func(l []byte) bool { return bytes.Equal(l, got) })
		if at < 0 {
			g.Fatalf("a drainer sends %.80q", got)
		}
		missing, want = missing+at, want[at+1:]
	}
	missing += len(want)
	if r.DamagedCount() != missing || r.Seal().Last != g.ring.Stats().LastSeq {
		g.Fatalf("%d are missing; a drainer counts %d, and ends the run at %d of %d", missing, r.DamagedCount(), r.Seal().Last, g.ring.Stats().LastSeq)
	}
	if saved, admitted := CountSaved(g.ring.Path()), g.ring.Stats().Admitted; saved != admitted-uint64(missing) {
		g.Fatalf("%d of %d are missing; %d count as saved", missing, admitted, saved)
	}
	if missing > 0 && (g.ring.Durable() || !r.OwnerHadSpilled()) {
		g.Fatalf("%d are missing; durable: %v; spilled: %v", missing, g.ring.Durable(), r.OwnerHadSpilled())
	}
	return missing
}

// expectRecovery frees the disk, after which everything must be on it.
func (g *spillRig) expectRecovery() {
	g.Helper()
	g.setFreePages(-1)
	g.check()
	if !g.ring.Durable() || g.missingAfterKill() > 0 {
		g.Fatalf("not on disk: %v", g.ring.SpillErr())
	}
}

// expectDrained delivers the rest, after which nothing must be left.
func (g *spillRig) expectDrained() {
	g.Helper()
	g.deliver(1 << 20)
	if len(g.held) > 0 {
		g.Fatalf("%d bytes do not come out", len(g.held))
	}
	testutil.Must(g, errors.Join(g.ring.Remove(), os.Remove(g.dir())))
}

// With the publisher's sizes: as much as a limited ring of 16 MiB holds at each quota, and no more.
func TestUnlimitedRingBoundsItsMemorySpill(t *testing.T) {
	g := newSpillRig(t)
	g.create(8<<20, true)
	g.setFreePages(0)
	for _, quota := range []int{70, 100} {
		g.add(1<<20, 5000, quota)
		if limit := maxSpillBytes / 100 * quota; len(g.held) < limit-6000 || len(g.held) > limit+100 || g.ring.FillPercent() < quota-1 {
			t.Fatalf("share %d: full at %d bytes, %d %%", quota, len(g.held), g.ring.FillPercent())
		}
	}
	var rescued []byte
	for _, l := range g.ring.PendingRecords(0) {
		rescued = append(rescued, l...)
	}
	if !bytes.Equal(rescued, g.held) {
		t.Errorf("Held yields %d bytes of %d", len(rescued), len(g.held))
	}
	g.deliver(10)
	if n := g.add(20, 5000, 100); n < 10 || n > 11 {
		t.Errorf("10 records have made room for %d", n)
	}
	g.expectDrained()
}

func TestMemorySpillIsWrittenBackWhenDiskHasSpace(t *testing.T) {
	for _, unlimited := range []bool{false, true} {
		for _, fullAtStart := range []bool{false, true} {
			t.Run(fmt.Sprintf("unlimited=%v,fullAtStart=%v", unlimited, fullAtStart), func(t *testing.T) {
				g, size := newSpillRig(t), 1<<20
				if unlimited {
					size = minCapacity
				}
				if fullAtStart {
					g.setFreePages(0)
				}
				g.create(size, unlimited)
				g.ring.maxSpillBytes = 200 << 10
				g.add(10, 500, 100)
				g.setFreePages(0)
				n := g.add(200, 500, 100)
				g.check()
				if missing := g.missingAfterKill(); n != 200 || missing < 150 {
					t.Fatalf("%d of 200 have room, and a kill loses %d", n, missing)
				}
				g.expectRecovery()
				if n := g.add(1000, 500, 100); n != 1000 || !g.ring.Durable() || g.missingAfterKill() > 0 { // three times maxSpillBytes
					t.Fatalf("%d of 1000 have room afterwards: %v", n, g.ring.SpillErr())
				}
				g.expectDrained()
			})
		}
	}
}

// The disk has room again before Maintain has run, so the newest segments are on disk and earlier ones are not.
func TestKillLosesOnlyInMemorySegments(t *testing.T) {
	g := newSpillRig(t)
	g.create(minCapacity, true)
	g.add(100, 500, 100)
	g.setFreePages(0)
	g.add(100, 500, 100)
	g.setFreePages(-1)
	g.add(100, 500, 100)
	if missing := g.missingAfterKill(); missing < 70 || missing > 130 || g.ring.newestSegment().spilled {
		t.Errorf("%d are missing", missing)
	}
	g.expectRecovery()
	g.expectDrained()
}

// The space that a failed write-back has taken is freed for the collector.
func TestFailedWriteBackFreesDiskSpace(t *testing.T) {
	g := newSpillRig(t)
	g.create(1<<20, false)
	g.setFreePages(0)
	g.add(1000, 500, 100)
	g.setFreePages(50)
	g.check()
	var st unix.Statfs_t
	testutil.Must(g, unix.Statfs(g.disk, &st))
	if free := int(st.Bavail) * int(st.Bsize); g.ring.Durable() || free < 50*pageSize {
		t.Errorf("%d bytes are free; durable: %v", free, g.ring.Durable())
	}
}

// protect makes stores to the ring's files fault, as on a full copy-on-write file system, or lets them succeed again.
func (g *spillRig) protect(on bool) {
	prot := unix.PROT_READ
	if !on {
		prot |= unix.PROT_WRITE
	}
	for _, s := range append([]*segment{g.ring.headerSegment, g.ring.segment}, g.ring.extraSegments...) {
		if s.mappedMem != nil {
			testutil.Must(g, unix.Mprotect(s.mappedMem, prot))
		}
	}
}

func TestUnwritableHeaderIsFlaggedStale(t *testing.T) {
	if testutil.Race {
		t.Skip("a fault in an atomic store is fatal under the race detector")
	}
	g := newSpillRig(t)
	g.create(1<<20, false)
	g.add(10, 500, 100)
	testutil.Must(g, unix.Mprotect(g.ring.mappedMem[:pageSize], unix.PROT_READ))
	if n := g.add(10, 500, 100); n != 10 || !g.ring.HeaderIsStale() || g.missingAfterKill() == 0 {
		t.Fatalf("%d have room; marked: %v", n, g.ring.HeaderIsStale())
	}
	g.protect(false)
	g.expectRecovery()
	if g.ring.HeaderIsStale() {
		t.Error("the marker stays")
	}
	g.expectDrained()
}

// The disk fills and empties at random, while the owner appends and delivers. It may be killed after any step.
func TestMemorySpillLosesNoRecord(t *testing.T) {
	for seed := range long.Sample[uint64](6, 24) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g, random, unlimited := newSpillRig(t), rand.New(rand.NewPCG(seed, 6)), seed%3 > 0
			g.setFreePages(random.IntN(8) - 2)
			g.create(minCapacity<<random.IntN(3), unlimited)
			g.ring.maxSpillBytes = 100 << 10
			for range 60 {
				switch random.IntN(9) {
				case 0, 1:
					g.setFreePages(random.IntN(3) * random.IntN(12))
				case 2:
					g.expectRecovery()
				case 3:
					g.check()
				case 4:
					g.deliver(random.IntN(30))
				case 5:
					g.protect(!testutil.Race)
					g.add(random.IntN(30), 500, 100)
					g.protect(false)
				default:
					n := random.IntN(60)
					if g.add(n, random.IntN(2000), 100) < n && unlimited && len(g.held) < g.ring.maxSpillBytes-2300 {
						t.Fatalf("full at %d bytes", len(g.held))
					}
				}
				g.missingAfterKill()
			}
			g.expectDrained()
		})
	}
}
