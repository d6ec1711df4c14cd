package ring

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// ErrUnreadable comes from OpenLeftover and Glance for a file whose header is damaged: nothing in it can be
// trusted.
var ErrUnreadable = errors.New("not a buffer file, or its header is damaged")

// ErrVersion comes from them for a file that another version of logbraid has written, later than this one.
var ErrVersion = errors.New("a newer version of logbraid has written this buffer file: deliver it with that version's collector drain")

// ErrUnfinished comes from them for the empty file of a process that is about to write the header, or died
// before it could: OpenLeftover then removes the file.
var ErrUnfinished = errors.New("buffer file is empty")

// Glance tells whose ring the file is and how full, while its owner, if it lives, goes on using it. It
// takes no lock and changes nothing. The numbers are those of one moment each: Held may be off by what
// was appended or released between two of them. Used is not told.
func Glance(path string) (Info, Stats, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|openFlags, 0)
	if err != nil {
		return Info{}, Stats{}, fmt.Errorf("open buffer file: %w", err)
	}
	defer func() { _ = f.Close() }()
	info, numbers, err := readHeader(f)
	if err != nil {
		return info, Stats{}, fmt.Errorf("read buffer file %s: %w", path, err)
	}
	return info, statsOf(info, numbers), nil
}

func readHeader(f io.ReaderAt) (Info, *[numAll]uint64, error) {
	page := make([]byte, pageSize)
	if n, err := f.ReadAt(page, 0); n == 0 && err == io.EOF {
		return Info{}, nil, ErrUnfinished
	} else if err != nil && err != io.EOF {
		return Info{}, nil, err
	}
	info, err := decodeInfo(page)
	if err != nil {
		return Info{}, nil, err
	}
	numbers := new([numAll]uint64)
	for i := range numbers {
		numbers[i] = binary.NativeEndian.Uint64(page[staticSize+8*i:])
		unused := i > numHead && i < numTail || i > numReportedUpTo && i < numDrops
		if _, ok := unpack(numbers[i]); !ok && !unused {
			return info, nil, ErrUnreadable
		}
	}
	if numbers[numHead]>>16 > numbers[numTail]>>16 {
		return info, nil, ErrUnreadable
	}
	return info, numbers, nil
}

// OpenLeftover takes the file of an owner that is gone. It returns ErrOwned while the owner lives or
// another drainer has it, fs.ErrNotExist when another one has drained it. damaged is how many records the
// file should hold and does not: they are lost, and the others are whole.
//
// The ring that it returns is a copy in memory; the file is never written, only locked, and removed in
// the end. So a drainer that dies in the middle leaves what it found, and the next one sends the same
// bytes under the same seqs, those that it adds included: the collector knows them.
func OpenLeftover(path string) (r *Ring, damaged int, err error) {
	f, err := os.OpenFile(path, os.O_RDWR|openFlags, 0)
	if err != nil {
		return nil, 0, fmt.Errorf("open buffer file: %w", err)
	}
	if r, damaged, err = openLeftover(f, path); err != nil {
		_ = f.Close()
	}
	return r, damaged, err
}

func openLeftover(f *os.File, path string) (*Ring, int, error) {
	if err := lock(f, false); err != nil {
		return nil, 0, fmt.Errorf("lock buffer file: %w", err)
	}
	// Between open and lock another drainer may have removed it.
	if same, err := isAt(f, path); err != nil || !same {
		return nil, 0, fmt.Errorf("open buffer file: %w", fs.ErrNotExist)
	}
	st, err := f.Stat()
	if err != nil {
		return nil, 0, fmt.Errorf("read buffer file: %w", err)
	}
	if st.Size() == 0 {
		return nil, 0, errors.Join(ErrUnfinished, os.Remove(path))
	}
	r, damaged, err := load(f)
	if err != nil {
		return nil, 0, fmt.Errorf("read buffer file %s: %w", path, err)
	}
	r.path, r.modified = path, st.ModTime()
	r.closers = append(r.closers, f.Close)
	return r, damaged, nil
}

// Modified is when the leftover was last written: about when its owner died.
func (r *Ring) Modified() time.Time { return r.modified }

// load reads a whole file, and finds out which of its records are whole.
func load(f io.ReaderAt) (r *Ring, damaged int, err error) {
	info, _, err := readHeader(f)
	if err != nil {
		return nil, 0, err
	}
	r = &Ring{info: info, tail: wire.AppendTail(nil, info.Identity), bad: map[uint64]bool{}}
	mem, err := r.allocate()
	if err != nil {
		return nil, 0, err
	}
	r.use(mem)
	if _, err := f.ReadAt(mem, 0); err != nil && err != io.EOF { // the file ends behind its last line
		return nil, 0, errors.Join(err, r.Close())
	}
	oldest, end := r.get(numHead), r.get(numTail)
	if end-oldest > info.layout.slots {
		return nil, 0, errors.Join(ErrUnreadable, r.Close())
	}
	for o := oldest; o < end; o++ {
		if r.intact(o) {
			s := r.slotOf(o)
			r.end = uint64(s.off) + uint64(s.len)
		} else {
			r.bad[o] = true
		}
	}
	r.set(numHead, r.skipBad(oldest, end))
	s := statsOf(info, r.numbers)
	r.dropped = s.Last - s.Admitted
	return r, len(r.bad), nil
}

// skipBad is the first ordinal from o on whose record is whole, or end.
func (r *Ring) skipBad(o, end uint64) uint64 {
	for o < end && r.bad[o] {
		o++
	}
	return o
}
