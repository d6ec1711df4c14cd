package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

// The binary journal preceded the JSON one, and is only read. It was stored in two copies. Each has this header followed by
// entries, with little-endian integers:
//
//	marker 4 | payload length 4 | number 8 | number of the entry before 8 | CRC32C of these 4 | CRC32C of the payload 4 | payload
const (
	binaryHeader    = "logbraid journal\x00\x01"
	binaryMarker    = "LBj\x01"
	frameHeaderSize = 32
)

// IsBinary reports whether a journal has the binary format.
func IsBinary(text []byte) bool { return bytes.HasPrefix(text, []byte(binaryHeader)) }

type binaryEntry struct {
	Entry
	previous    uint64
	isSnapshot  bool
	closedPaths []string // paths that no longer have an active file
}

// ParseBinary parses a binary journal from its copies. An entry that is damaged in one copy is taken from another. Binary
// entries have no time, so all get written, the time of the last write.
func ParseBinary(written time.Time, copies ...[]byte) *History {
	h := &History{Base: NewState(), LastTime: written, Binary: true}
	chain, complete := chainOf(copies)
	if !complete {
		h.DamageErr = errors.New("some of its entries cannot be read")
	}
	// With the binary journal, rotation did not sync first. Recovery handles only appends, so it must start after the last
	// rotation.
	var synced uint64
	generations := map[string]uint64{}
	for _, e := range chain {
		changes := e.isSnapshot || len(e.closedPaths) > 0
		for _, f := range e.Files {
			changes = changes || generations[f.Path] != f.Gen || f.To == 0
			generations[f.Path] = f.Gen
		}
		synced = max(synced, e.SyncedUpTo)
		if changes {
			synced = e.Number
		}
	}
	for _, e := range chain {
		e.Time = written
		if e.Number > synced {
			h.Entries = append(h.Entries, &e.Entry)
			continue
		}
		for _, path := range e.closedPaths {
			h.Base.MarkActiveClosed(path)
		}
		h.Base.Apply(&e.Entry)
	}
	return h
}

// chainOf returns the newest snapshot followed by the entries that lead from it to the newest entry. An entry that was
// withdrawn after a failed commit is skipped, because no entry names it as its predecessor.
func chainOf(copies [][]byte) (chain []*binaryEntry, complete bool) {
	var snapshot *binaryEntry
	var newest uint64
	entries := map[uint64]*binaryEntry{}
	for _, text := range copies {
		for at := bytes.Index(text, []byte(binaryMarker)); at >= 0; at = bytes.Index(text, []byte(binaryMarker)) {
			e, size := decodeBinary(text[at:])
			text = text[at+size:]
			switch {
			case e == nil:
			case !e.isSnapshot:
				entries[e.Number], newest = e, max(newest, e.Number)
			case snapshot == nil || e.Number > snapshot.Number:
				snapshot = e
			}
		}
	}
	complete = snapshot != nil
	if !complete {
		snapshot = &binaryEntry{}
	}
	for n := newest; n > snapshot.Number; n = entries[n].previous {
		if entries[n] == nil {
			complete = false
			break
		}
		chain = append(chain, entries[n])
	}
	chain = append(chain, snapshot)
	slices.Reverse(chain)
	return chain, complete
}

// decodeBinary decodes the entry at the start of text, and returns how many bytes to skip. The entry is nil if it is
// damaged.
func decodeBinary(text []byte) (*binaryEntry, int) {
	le := binary.LittleEndian
	if len(text) < frameHeaderSize || crc32.Checksum(text[:24], castagnoli) != le.Uint32(text[24:]) {
		return nil, 1
	}
	frame := decoder{rest: text[frameHeaderSize:]}
	payload := frame.take(uint64(le.Uint32(text[4:])))
	if frame.failed || crc32.Checksum(payload, castagnoli) != le.Uint32(text[28:]) {
		return nil, 1
	}
	e := &binaryEntry{Entry: Entry{Number: le.Uint64(text[8:])}, previous: le.Uint64(text[16:])}
	d := decoder{rest: payload}
	d.decodePayload(e)
	if d.failed || !e.isSnapshot && e.previous >= e.Number {
		return nil, 1
	}
	return e, frameHeaderSize + len(payload)
}

// decoder reads varints and strings. After the first failure it returns zero values.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) decodePayload(e *binaryEntry) {
	const kindSnapshot, runEnded, runRebuilt, sourceHasTime = 2, 1, 2, 2
	e.isSnapshot, e.SyncedUpTo = d.uint() == kindSnapshot, d.uint()
	for n := d.uint(); n > 0 && !d.failed; n-- {
		r := RunWithID{
			ID: d.text(),
			Run: Run{
				Subject: d.text(),
				LastSeq: d.uint(),
				Losses:  verdict.Losses{Dropped: d.uint(), Lost: d.uint(), Excess: d.uint()},
			},
		}
		flags := d.uint()
		r.Ended, r.Uncertain = flags&runEnded != 0, flags&runRebuilt != 0
		d.uint() // the entry that changed it last
		e.Runs = append(e.Runs, r)
	}
	var evicted []RunWithID
	for n := d.uint(); n > 0 && !d.failed; n-- {
		evicted = append(evicted, RunWithID{ID: d.text(), Run: Run{Evicted: true}})
	}
	e.Runs = append(evicted, e.Runs...)
	for n := d.uint(); n > 0 && !d.failed; n-- {
		d.decodeFileRange(e)
	}
	d.text() // boot and mount, in a different format than Header.BootID
	if flags := d.uint(); flags != 0 {
		e.Position = &StreamPosition{Stream: d.text(), Created: d.time(), Seq: d.uint()}
		if flags&sourceHasTime != 0 {
			e.Position.Time = d.time()
		}
	}
}

func (d *decoder) decodeFileRange(e *binaryEntry) {
	const rotated, absent = 1, 4
	f := FileRange{Path: d.text(), Gen: d.uint(), To: int64(d.uint())}
	d.uint() // device
	f.Inode, f.From = d.uint(), f.To-int64(d.uint())
	if sum := d.take(4); !d.failed {
		f.CRC = binary.LittleEndian.Uint32(sum)
	}
	f.StartedAt = d.int()
	flags := d.uint()
	d.uint() // the entry that rotated it
	switch {
	case f.From < 0 || f.From > f.To:
		d.failed = true
	case flags&rotated != 0 || !filepath.IsLocal(f.Path): // the old format allowed files outside the directory
	case flags&absent != 0:
		e.closedPaths = append(e.closedPaths, f.Path)
	default:
		e.Files = append(e.Files, f)
	}
}

func (d *decoder) take(n uint64) []byte {
	if n > uint64(len(d.rest)) {
		*d = decoder{failed: true}
		return nil
	}
	p := d.rest[:n]
	d.rest = d.rest[n:]
	return p
}

func (d *decoder) uint() uint64 {
	v, n := binary.Uvarint(d.rest)
	if n <= 0 {
		*d = decoder{failed: true}
		return 0
	}
	d.rest = d.rest[n:]
	return v
}

// int reads a zigzag varint.
func (d *decoder) int() int64 {
	v := d.uint()
	return int64(v>>1) ^ -int64(v&1)
}

func (d *decoder) text() string { return string(d.take(d.uint())) }

func (d *decoder) time() time.Time {
	if nanoseconds := d.int(); nanoseconds != 0 {
		return time.Unix(0, nanoseconds).UTC()
	}
	return time.Time{}
}
