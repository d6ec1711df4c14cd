package ring

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An nfsRig is a ring on a simulated NFS mount. The real files are the client's cache, so every write succeeds. A flush
// sends a file to the server. If the quota is full and the file has new pages, it reverts to the server's copy instead,
// and its next sync fails.
type nfsRig struct {
	*spillRig
	quotaFull bool
	files     map[string]*serverFile
	refused   int // pages
}

type serverFile struct {
	pages map[int64][]byte // by offset; none for a hole
	err   error            // of a flush, until a sync reports it
}

func newNFSRig(t *testing.T, size int, unlimited bool) *nfsRig {
	disk := mountTmpfs(t, 64<<10) // other file systems may allocate more pages than were written
	g := &nfsRig{spillRig: &spillRig{T: t, disk: disk, copies: mountTmpfs(t, 64<<10)}, files: map[string]*serverFile{}}
	g.create(size, unlimited)
	g.ring.reserver = g.sync
	g.flushAll()
	return g
}

func (g *nfsRig) sync(f *os.File) error {
	stored := g.flush(f.Name())
	err := stored.err
	stored.err = nil
	return err
}

// flushAll is the kernel's background writeback.
func (g *nfsRig) flushAll() {
	for _, entry := range testutil.Value(os.ReadDir(g.dir())) {
		g.flush(filepath.Join(g.dir(), entry.Name()))
	}
}

func (g *nfsRig) flush(path string) *serverFile {
	if g.files[path] == nil {
		g.files[path] = &serverFile{}
	}
	stored := g.files[path]
	f := testutil.Value(os.OpenFile(path, os.O_RDWR, 0))
	defer f.Close()
	cached := g.readPages(f)
	if !g.quotaFull || len(cached) <= len(stored.pages) {
		stored.pages = cached
		return stored
	}
	stored.err = unix.EDQUOT
	g.refused += len(cached) - len(stored.pages)
	testutil.Must(g, f.Truncate(0))
	for at, page := range stored.pages {
		testutil.Value(f.WriteAt(page, at))
	}
	return stored
}

func (g *nfsRig) readPages(f *os.File) map[int64][]byte {
	pages := map[int64][]byte{}
	content := testutil.Value(os.ReadFile(f.Name()))
	for at := int64(0); ; at += pageSize {
		var err error
		at, err = f.Seek(at, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return pages
		}
		testutil.Must(g, err)
		pages[at] = bytes.Clone(content[at:min(at+pageSize, int64(len(content)))])
	}
}

// The quota fills and empties at random, while the owner appends and delivers.
func TestFullQuotaOnNFSLosesNoRecord(t *testing.T) {
	for seed := range long.Or[uint64](4, 32) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 7))
			size, unlimited := 2<<20, seed%2 == 0
			if unlimited {
				size = 128 << 10
			}
			g := newNFSRig(t, size, unlimited)
			spilled := false
			for step := range 40 {
				g.quotaFull = (step+int(seed))%16 < 12
				switch random.IntN(5) {
				case 0:
					g.check()
				case 1:
					g.deliver(random.IntN(10))
				default:
					if n := g.add(20, random.IntN(2000), 100); n < 20 {
						t.Fatalf("%d of 20 records have room, with %d bytes held", n, len(g.held))
					}
				}
				g.flushAll()
				spilled = spilled || errors.Is(g.ring.SpillErr(), unix.EDQUOT)
			}
			if !spilled {
				t.Error("the ring has never noticed the full quota")
			}
			g.missingAfterKill()
			g.quotaFull = false
			g.expectRecovery()
			g.expectDrained()
		})
	}
}

func TestBurstOnNFSSyncsRarely(t *testing.T) {
	g := newNFSRig(t, 16<<20, false)
	syncs := 0
	g.ring.reserver = func(*os.File) error {
		syncs++
		return nil
	}
	g.add(20_000, 100, 100)
	if syncs == 0 || syncs > 24 {
		t.Errorf("got %d syncs for %d bytes, want two for each doubling of a region", syncs, len(g.held))
	}
}

func TestLocalRingNeverSyncs(t *testing.T) {
	g := newSpillRig(t)
	g.create(1<<20, false)
	if g.ring.reserver != nil {
		t.Error("the ring syncs its file")
	}
}

// Log calls wait for each attempt, once a second.
func TestWriteBackToFullNFSSendsOnePage(t *testing.T) {
	g := newNFSRig(t, 2<<20, false)
	g.quotaFull = true
	g.add(500, 1000, 100)
	g.refused = 0
	g.check()
	if g.refused != 1 {
		t.Errorf("the server refused %d pages, want 1", g.refused)
	}
	g.quotaFull = false
	g.expectRecovery()
	g.expectDrained()
}
