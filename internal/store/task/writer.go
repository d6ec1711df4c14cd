package task

import (
	"encoding/binary"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"
)

// MaxFields is the size in bytes of the longest JSON object that fits in a slot along with the slot's numbers.
const MaxFields = slotSize - 72

// A Writer tracks the tasks of this process. It is safe for concurrent use.
type Writer struct {
	mu      sync.Mutex
	file    []byte // mapped, or on the heap
	free    []int  // offsets of free slots
	unwound []int  // offsets of unwound tasks' slots, oldest first; reused when none is free
	lastID  uint64
	more    uint32
}

// A Slot is the location of an open task. Its ID is 0 if the table was full.
type Slot struct {
	ID uint64
	at int
}

// InMemory returns a Writer without a file.
func InMemory() *Writer { return newWriter(make([]byte, fileSize)) }

func newWriter(file []byte) *Writer {
	w := &Writer{file: file}
	for at := fileSize - slotSize; at >= 0; at -= slotSize {
		w.free = append(w.free, at)
	}
	return w
}

// Begin opens a task. outer is the ID of the enclosing task, or 0. fields is a JSON object of at most MaxFields bytes.
func (w *Writer) Begin(outer uint64, fields []byte) (s Slot) {
	defer w.unlock(w.lock())
	switch {
	case len(w.free) > 0:
		s.at, w.free = w.free[len(w.free)-1], w.free[:len(w.free)-1]
	case len(w.unwound) > 0:
		s.at, w.unwound = w.unwound[0], w.unwound[1:]
	default:
		w.setMoreLocked(w.more + 1)
		return s
	}
	w.lastID++
	s.ID = w.lastID
	w.setStateLocked(s, stateFree)
	line := w.file[s.at+1 : s.at+1 : s.at+slotSize]
	line = append(strconv.AppendUint(line, s.ID, 10), ' ')
	line = append(strconv.AppendUint(line, outer, 10), ' ')
	line = append(append(line, fields...), '\n')
	_ = append(strconv.AppendInt(line, time.Now().UnixNano(), 10), '\n')
	w.setStateLocked(s, stateOpen)
	return s
}

// End closes a task. One that did not return is kept as unwound, since its panic may still end the process.
func (w *Writer) End(s Slot, returned bool) {
	defer w.unlock(w.lock())
	switch {
	case s.ID == 0:
		w.setMoreLocked(w.more - 1)
	case returned:
		w.free = append(w.free, s.at)
		w.setStateLocked(s, stateFree)
	default:
		w.unwound = append(w.unwound, s.at)
		w.setStateLocked(s, stateUnwound)
	}
}

// Table returns a snapshot of the tasks.
func (w *Writer) Table() Table {
	defer w.unlock(w.lock())
	return parse(w.file)
}

// setStateLocked uses an atomic store, so that a reader in another process sees the slot's text before its state.
func (w *Writer) setStateLocked(s Slot, state byte) {
	word := [4]byte(w.file[s.at:])
	word[0] = state
	atomic.StoreUint32((*uint32)(unsafe.Pointer(&w.file[s.at])), binary.NativeEndian.Uint32(word[:]))
}

func (w *Writer) setMoreLocked(n uint32) {
	w.more = n
	binary.LittleEndian.PutUint32(w.file[overflowAt:], n)
}

func (w *Writer) lock() (panicOnFault bool) {
	w.mu.Lock()
	return debug.SetPanicOnFault(true)
}

// unlock must be deferred. Access to a mapping faults if its file was truncated or a copy-on-write disk is full. That must
// not crash the program, so unlock recovers and keeps later tasks in memory.
func (w *Writer) unlock(panicOnFault bool) {
	if recover() != nil {
		w.file = make([]byte, fileSize)
	}
	debug.SetPanicOnFault(panicOnFault)
	w.mu.Unlock()
}
