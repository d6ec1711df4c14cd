// Package ring is the buffer of a publisher: a bounded, ordered set of encoded records that await their
// acknowledgement, in memory or in a file that outlives the process. It gives the seqs, so that the
// order of the numbers is the order of the records, and keeps a record until it is released.
//
// Many goroutines append and drop. One, the sender, calls Next, Release and Discard (send.go). What Next
// returns is a part of the ring itself: consecutive lines, as they go out, with no copy.
package ring

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync"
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
	// ErrUnsupported comes from Create where files cannot be mapped or locked.
	ErrUnsupported = errors.New("buffer files are not supported on this system")
	// ErrOwned comes from OpenLeftover while the owner, or another drainer of the file, is alive.
	ErrOwned = errors.New("buffer file is in use")
)

// A Ring holds lines between the log call and the acknowledgement. Its memory is laid out as its file is
// (format.go).
type Ring struct {
	info Info
	tail []byte // what every line ends in before its seq; constant
	sums bool   // the records have checksums; not in memory, which nobody reads afterwards

	file     *os.File // nil: memory only
	path     string
	modified time.Time

	mu                  sync.Mutex
	mem, index, data    []byte
	numbers             *[numAll]uint64
	end                 uint64 // offset in data behind the newest line
	dropped             uint64 // seqs given to no record: all drops but those that were Rejected
	sealed              bool
	bad                 map[uint64]bool // ordinals of damaged records, in a leftover only
	indexRoom, lineRoom room            // what the file has room for
	closers             []func() error
	fault               error // why the file is not written any more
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

// newInMemory takes the memory from the system and not from Go's heap: when there is none, the runtime
// would end the program and not return an error.
func newInMemory(info Info) (*Ring, error) {
	r := &Ring{info: info, tail: wire.AppendTail(nil, info.Identity)}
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
	return r, nil
}

func (r *Ring) allocate() ([]byte, error) {
	size := r.info.layout.size()
	if size > uint64(maxInt) {
		return nil, fmt.Errorf("%w: %d bytes", ErrNoMemory, size)
	}
	mem, free, err := allocate(int(size))
	if err != nil {
		return nil, fmt.Errorf("%w: %d bytes: %w", ErrNoMemory, size, err)
	}
	r.closers = append(r.closers, free)
	return mem, nil
}

const maxInt = int(^uint(0) >> 1)

// use makes mem the ring's memory.
func (r *Ring) use(mem []byte) {
	l := r.info.layout
	r.mem, r.index, r.data = mem, mem[pageSize:l.data()], mem[l.data():l.size()]
	r.numbers = numbersIn(mem)
}

// Info tells whose ring it is.
func (r *Ring) Info() Info { return r.info }

// Path is the ring's file, empty in memory.
func (r *Ring) Path() string { return r.path }

// Append gives the record the next seq and copies it in: body, the identity, the seq. If more than share
// percent of the ring would then be in use, it returns ErrFull and no seq is used up.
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
	off, err := r.place(ordinal, n, uint64(share))
	if err != nil {
		return 0, err
	}
	at := ordinal % r.info.layout.slots * slotSize
	r.lineRoom.reach(off + n)
	r.indexRoom.reach(at + slotSize)
	line := r.data[off : off+n : off+n]
	copied := copy(line, body)
	copied += copy(line[copied:], r.tail)
	wire.AppendEnd(line[:copied], seq) // in place: n counts it
	s := slot{seq: seq, off: uint32(off), len: uint32(n)}
	index := r.index[at : at+slotSize]
	s.encode(index, ordinal)
	if r.sums {
		binary.LittleEndian.PutUint32(index[sumAt:], sumSlot(sum, index))
	}
	r.end = off + n
	r.set(numTail, ordinal+1) // from here on the record is there, also for whoever finds the file
	return seq, nil
}

// slotOf returns the index entry of the record with this ordinal.
func (r *Ring) slotOf(ordinal uint64) slot { return decodeSlot(r.entry(ordinal)) }

func (r *Ring) entry(ordinal uint64) []byte {
	at := ordinal % r.info.layout.slots * slotSize
	return r.index[at : at+slotSize]
}

// place finds n contiguous bytes for the record with this ordinal.
func (r *Ring) place(ordinal, n, share uint64) (off uint64, err error) {
	size := uint64(len(r.data))
	if n > size {
		return 0, ErrTooLong
	}
	oldest := r.get(numHead)
	if oldest == ordinal {
		// Empty: begin again at the front. A worker that keeps up uses the same few pages for ever.
		return 0, nil
	}
	if (ordinal-oldest+1)*100 > r.info.layout.slots*share {
		return 0, ErrFull
	}
	begin := uint64(r.slotOf(oldest).off)
	off, used := r.end, r.end-begin+n
	switch {
	case begin < r.end && r.end+n > size: // the line does not fit behind: go to the front
		off, used = 0, size-begin+n
		if n > begin {
			return 0, ErrFull
		}
	case begin >= r.end: // the lines go around the end
		used = size - begin + r.end + n
		if r.end+n > begin {
			return 0, ErrFull
		}
	}
	if used*100 > size*share {
		return 0, ErrFull
	}
	return off, nil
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
