// Package ring is the buffer of a publisher: an ordered set of encoded records that await their
// acknowledgement, in memory or in a file that outlives the process. It gives the seqs, so that the
// order of the numbers is the order of the records, and keeps a record until it is released.
//
// Many goroutines append and drop. One, the sender, calls Advance, Next, Release and Discard (send.go). What Next
// returns is a part of the ring itself: consecutive lines, as they go out, with no copy.
package ring

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

var (
	// ErrFull comes from Append when there is no room within the given share. No seq is used up.
	ErrFull = errors.New("buffer is full")
	// ErrTooLong comes from Append for a record that is longer than the ring.
	ErrTooLong = errors.New("record is longer than the buffer")
	// ErrSealed comes from Append after Seal.
	ErrSealed = errors.New("buffer is sealed")
	// ErrNoSpace comes from Create when the file system has no room for a file with one record.
	ErrNoSpace = errors.New("no space for the buffer file")
	// ErrNoMemory comes from New, Create and OpenLeftover when the process may not have so much memory:
	// where the system says so, instead of ending the process.
	ErrNoMemory = errors.New("no memory for the buffer (LOGBRAID_BUFFER)")
	// ErrOwned comes from OpenLeftover while the owner, or another drainer of the file, is alive.
	ErrOwned = errors.New("buffer file is in use")
)

// A Ring holds lines between the log call and the acknowledgement. Its memory is laid out as its file is
// (format.go).
type Ring struct {
	info Info
	tail []byte // what every line ends in before its seq; constant
	sums bool   // the records have checksums; not in memory, which nobody reads afterwards

	path     atomic.Pointer[string]
	naming   sync.Mutex // held while files are renamed, or opened by name; before mu
	leftover *os.File   // the file, where the ring is a drainer's copy of it
	modified time.Time
	stale    []string     // files of released segments that are still there; the sender's
	gone     atomic.Bool  // somebody has removed the file
	about    atomic.Int64 // see UsedAbout

	mu        sync.Mutex
	*segment             // the oldest, which the sender reads
	later     []*segment // of an unlimited ring
	base      *segment   // the first there was: its first page is the header
	numbers   *[numAll]uint64
	dropped   uint64 // seqs given to no record: all drops but those that were Rejected
	damaged   int    // records that a file should hold and does not
	sealed    bool
	exhausted bool  // an unlimited ring could not grow, and has released nothing since
	fault     error // why the file is not written any more
}

func newRing(info Info, path string) *Ring {
	s := &segment{layout: info.layout, name: path}
	r := &Ring{info: info, tail: wire.AppendTail(nil, info.Identity), segment: s, base: s}
	r.path.Store(&path)
	return r
}

// New returns a ring in memory, with size bytes for lines.
func New(size int, id record.Identity) (*Ring, error) {
	info, err := newInfo(size, Owner{Identity: id})
	if err == nil {
		var r *Ring
		if r, err = newInMemory(info); err == nil {
			return r, nil
		}
	}
	return nil, fmt.Errorf("create buffer: %w", err)
}

func newInMemory(info Info) (*Ring, error) {
	r := newRing(info, "")
	mem, err := r.allocate()
	if err != nil {
		return nil, err
	}
	header, err := info.header()
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	copy(mem, header)
	r.use(mem)
	r.numbers = numbersIn(mem)
	return r, nil
}

// Info tells whose ring it is.
func (r *Ring) Info() Info { return r.info }

// Path is the ring's file, empty in memory.
func (r *Ring) Path() string { return *r.path.Load() }

// Append gives the record the next seq and copies it in: body, the identity, the seq. If more than share
// percent of the ring would then be in use, it returns ErrFull and no seq is used up. An unlimited ring
// is full only when its disk is.
func (r *Ring) Append(body []byte, share int) (seq uint64, err error) {
	sum := r.sumBody(body)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.write(func() { seq, err = r.appendLocked(body, sum, share) }) != nil {
		return 0, ErrFull
	}
	return seq, err
}

func (r *Ring) appendLocked(body []byte, sum uint32, share int) (seq uint64, err error) {
	if r.sealed {
		return 0, ErrSealed
	}
	ordinal := r.get(numTail)
	seq = ordinal + r.dropped + 1
	n := uint64(len(body) + len(r.tail) + wire.LenEnd(seq))
	to, grows := r.newest(), r.grows()
	if grows {
		share = 100
	}
	off, err := to.place(max(r.get(numHead), to.first), ordinal, n, uint64(share))
	if err == ErrFull && grows {
		to, err = r.growLocked(ordinal)
	}
	if err != nil {
		return 0, err
	}
	at := to.entryAt(ordinal)
	if off+n > to.lineRoom.have || at+slotSize > to.indexRoom.have {
		if err := to.reach(at+slotSize, off+n); err != nil {
			if !grows || r.get(numHead) == ordinal {
				panic(fullDisk{err})
			}
			r.exhausted = true // acknowledgements will free some
			return 0, ErrFull
		}
	}
	line := to.data[off : off+n : off+n]
	copied := copy(line, body)
	copied += copy(line[copied:], r.tail)
	wire.AppendEnd(line[:copied], seq) // in place: n counts it
	s := slot{seq: seq, off: uint32(off), len: uint32(n)}
	index := to.index[at : at+slotSize]
	s.encode(index, ordinal)
	if r.sums {
		binary.LittleEndian.PutUint32(index[sumAt:], sumSlot(sum, index))
	}
	to.end = off + n
	r.set(numTail, ordinal+1) // from here on the record is there, also for whoever finds the file
	if off/pageSize != (off+n)/pageSize {
		r.about.Store(int64(r.usedLocked()))
	}
	return seq, nil
}

// SealEmpty ends the run if nothing is held, and reports whether it is over. While a record is held its
// fate is open: it may yet have to be told of as dropped, which takes a seq.
func (r *Ring) SealEmpty() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.get(numHead) != r.get(numTail) {
		return false
	}
	r.sealLocked()
	return true
}

// Seal ends the run: no further seq is given. It returns the closing statement.
func (r *Ring) Seal() wire.Batch {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sealLocked()
	s := r.statsLocked()
	return wire.Batch{Run: r.info.Identity.Run, First: s.Last + 1, Last: s.Last, Dropped: s.Drops(), Oldest: s.Last + 1, End: true}
}

func (r *Ring) sealLocked() {
	if !r.sealed {
		r.sealed = true
		_ = r.write(func() { r.set(numState, stateSealed) })
	}
}
