package task

import (
	"bytes"
	"encoding/binary"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"
)

// MaxFieldsSize is the size in bytes of the longest JSON object that fits in a slot along with the slot's numbers.
const MaxFieldsSize = slotSize - 72

// A Writer tracks the tasks of this process. It is safe for concurrent use.
//
// Tasks get slots in the order in which they began, so the enclosing task of one that has a slot never waits.
type Writer struct {
	entryPool sync.Pool
	locksFile bool // see kept.go

	mu           sync.Mutex
	mem          []byte           // mapped, or on the heap
	path         string           // of the mapped file, or ""
	open         [numSlots]*Entry // the open tasks that have a slot
	freeSlots    []int            // offsets of free slots
	unwoundSlots []int            // offsets of unwound tasks' slots, oldest first; reused when none is free
	lastID       uint64
	waitQueue    Entry // head of the circular list of tasks that wait for a slot, oldest first
	numWaiting   int   // its length
}

// An Entry is an open task. It must not be used after End.
type Entry struct {
	ID       uint64
	parentID uint64
	start    int64
	fields   []byte

	offset     int    // offset of its slot
	prev, next *Entry // nil once it has a slot
}

// Task returns a copy of the task that may be used after End.
func (e *Entry) Task() Task {
	return Task{ID: e.ID, ParentID: e.parentID, Fields: bytes.Clone(e.fields), Start: time.Unix(0, e.start)}
}

// NewInMemory returns a Writer without a file.
func NewInMemory() *Writer {
	w := &Writer{mem: make([]byte, fileSize), entryPool: sync.Pool{New: func() any { return new(Entry) }}}
	w.waitQueue.prev, w.waitQueue.next = &w.waitQueue, &w.waitQueue
	for at := fileSize - slotSize; at >= 0; at -= slotSize {
		w.freeSlots = append(w.freeSlots, at)
	}
	return w
}

// Begin opens a task. parentID is the ID of the enclosing task, or 0. fields is a JSON object of at most MaxFieldsSize bytes.
func (w *Writer) Begin(parentID uint64, fields []byte) (e *Entry) {
	e = w.entryPool.Get().(*Entry)
	e.parentID = parentID
	e.start = time.Now().UnixNano()
	e.fields = append(e.fields[:0], fields...)
	defer w.recoverAndUnlock(w.lock())
	w.lastID++
	e.ID = w.lastID
	e.prev, e.next = w.waitQueue.prev, &w.waitQueue
	e.prev.next, e.next.prev = e, e
	w.numWaiting++
	w.assignSlotsLocked(true)
	return e
}

// End closes a task. One that did not return is kept as unwound, since its panic may still end the process.
func (w *Writer) End(e *Entry, returned bool) {
	defer w.entryPool.Put(e)
	defer w.recoverAndUnlock(w.lock())
	switch {
	case e.next != nil:
		w.dequeueLocked(e)
	case returned:
		w.open[e.offset/slotSize] = nil
		w.freeSlots = append(w.freeSlots, e.offset)
		w.setStateLocked(e.offset, stateFree)
	default:
		w.open[e.offset/slotSize] = nil
		w.unwoundSlots = append(w.unwoundSlots, e.offset)
		w.setStateLocked(e.offset, stateUnwound)
	}
	w.assignSlotsLocked(false)
}

// assignSlotsLocked gives slots to the oldest waiting tasks. An unwound task may yet be blamed for a death, so it keeps its slot
// unless a task has just begun, or all open tasks can be named.
func (w *Writer) assignSlotsLocked(begun bool) {
fill:
	for w.numWaiting > 0 {
		e := w.waitQueue.next
		switch {
		case len(w.freeSlots) > 0:
			e.offset, w.freeSlots = w.freeSlots[len(w.freeSlots)-1], w.freeSlots[:len(w.freeSlots)-1]
		case len(w.unwoundSlots) >= w.numWaiting, len(w.unwoundSlots) > 0 && begun:
			e.offset, w.unwoundSlots = w.unwoundSlots[0], w.unwoundSlots[1:]
			begun = false
		default:
			break fill
		}
		w.dequeueLocked(e)
		w.open[e.offset/slotSize] = e
		w.writeLocked(e)
	}
	binary.LittleEndian.PutUint32(w.mem[overflowOffset:], uint32(w.numWaiting))
}

func (w *Writer) dequeueLocked(e *Entry) {
	e.prev.next, e.next.prev = e.next, e.prev
	e.prev, e.next = nil, nil
	w.numWaiting--
}

func (w *Writer) writeLocked(e *Entry) {
	w.setStateLocked(e.offset, stateFree)
	line := w.mem[e.offset+1 : e.offset+1 : e.offset+slotSize]
	line = append(strconv.AppendUint(line, e.ID, 10), ' ')
	line = append(strconv.AppendUint(line, e.parentID, 10), ' ')
	line = append(append(line, e.fields...), '\n')
	_ = append(strconv.AppendInt(line, e.start, 10), '\n')
	w.setStateLocked(e.offset, stateOpen)
}

// Table returns a snapshot of the tasks.
func (w *Writer) Table() Table {
	defer w.recoverAndUnlock(w.lock())
	return parse(w.mem)
}

// setStateLocked uses an atomic store, so that a reader in another process sees the slot's text before its state.
func (w *Writer) setStateLocked(at int, state byte) {
	word := [4]byte(w.mem[at:])
	word[0] = state
	atomic.StoreUint32((*uint32)(unsafe.Pointer(&w.mem[at])), binary.NativeEndian.Uint32(word[:]))
}

func (w *Writer) lock() (panicOnFault bool) {
	w.mu.Lock()
	return debug.SetPanicOnFault(true)
}

// recoverAndUnlock must be deferred. Access to a mapping faults if its file was truncated or a copy-on-write disk is full. That must
// not crash the program, so it recovers and continues in memory. It removes the file, which would go on
// listing tasks that have ended.
func (w *Writer) recoverAndUnlock(panicOnFault bool) {
	if recover() != nil {
		removeFile(w.mem, w.path)
		w.mem = make([]byte, fileSize)
		w.path = ""
		for _, e := range w.open {
			if e != nil {
				w.writeLocked(e)
			}
		}
		w.assignSlotsLocked(false)
	}
	debug.SetPanicOnFault(panicOnFault)
	w.mu.Unlock()
}
