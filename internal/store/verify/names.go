package verify

import (
	"encoding/binary"
	"hash/maphash"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A runNumber numbers the runs from 0, in the order in which they were found.
type runNumber = uint32

// A nameIndex numbers runs by their IDs, and stores their names. A run takes about 20 bytes besides the text, where a map
// of strings would take over 100.
type nameIndex struct {
	texts  []*strings.Builder // each run's ID, app and worker, each preceded by its length as a uvarint
	places blockList[textPlace]
	slots  []runNumber // a hash table with linear probing; a slot holds a number plus one, or 0
	seed   maphash.Seed
}

type textPlace struct{ text, offset uint32 }

const textSize = 64 << 10

func newNameIndex() nameIndex {
	return nameIndex{slots: make([]runNumber, 16), seed: maphash.MakeSeed()}
}

func (x *nameIndex) len() runNumber { return x.places.len }

func (x *nameIndex) find(id string) (n runNumber, found bool) {
	slot := *x.slotFor(id)
	return slot - 1, slot > 0
}

// slotFor returns the slot that holds an ID, or the free one where it belongs.
func (x *nameIndex) slotFor(id string) *runNumber {
	for i := maphash.String(x.seed, id); ; i++ {
		slot := &x.slots[i&uint64(len(x.slots)-1)]
		if *slot == 0 || x.id(*slot-1) == id {
			return slot
		}
	}
}

// add adds a run that find has not found.
func (x *nameIndex) add(name record.Identity) runNumber {
	if int(x.len()) >= len(x.slots)/3*2 {
		x.slots = make([]runNumber, 2*len(x.slots))
		for n := range x.len() {
			*x.slotFor(x.id(n)) = n + 1
		}
	}
	n := x.places.add(x.store(name))
	*x.slotFor(name.Run) = n + 1
	return n
}

func (x *nameIndex) store(name record.Identity) textPlace {
	var length [binary.MaxVarintLen32]byte
	size := 3*len(length) + len(name.Run) + len(name.App) + len(name.Worker)
	if len(x.texts) == 0 || x.texts[len(x.texts)-1].Len()+size > textSize {
		text := new(strings.Builder)
		text.Grow(max(size, textSize))
		x.texts = append(x.texts, text)
	}
	text := x.texts[len(x.texts)-1]
	place := textPlace{uint32(len(x.texts) - 1), uint32(text.Len())}
	for _, field := range [...]string{name.Run, name.App, name.Worker} {
		text.Write(binary.AppendUvarint(length[:0], uint64(len(field))))
		text.WriteString(field)
	}
	return place
}

func (x *nameIndex) textOf(n runNumber) string {
	place := x.places.at(n)
	return x.texts[place.text].String()[place.offset:]
}

func (x *nameIndex) id(n runNumber) string {
	id, _ := cutField(x.textOf(n))
	return id
}

func (x *nameIndex) name(n runNumber) record.Identity {
	id, rest := cutField(x.textOf(n))
	app, rest := cutField(rest)
	worker, _ := cutField(rest)
	return record.Identity{App: app, Worker: worker, Run: id}
}

// rename changes a run's app or worker.
func (x *nameIndex) rename(n runNumber, name record.Identity) { *x.places.at(n) = x.store(name) }

func cutField(text string) (field, rest string) {
	length, n := binary.Uvarint(jsonline.UnsafeBytes(text))
	return text[n:][:length], text[n:][length:]
}

// A blockList is a list that grows without being copied.
type blockList[T any] struct {
	blocks []*[blockLen]T
	len    uint32
}

const blockLen = 1024

func (l *blockList[T]) at(i uint32) *T { return &l.blocks[i/blockLen][i%blockLen] }

// add appends a value, and returns its index.
func (l *blockList[T]) add(value T) uint32 {
	if l.len%blockLen == 0 {
		l.blocks = append(l.blocks, new([blockLen]T))
	}
	*l.at(l.len) = value
	l.len++
	return l.len - 1
}
