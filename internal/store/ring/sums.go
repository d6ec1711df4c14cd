package ring

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// A record's checksum detects corruption, not tampering. It covers the record's body, which is summed before the lock
// is taken, and its slot. The rest of the line, identity and seq, is known and is compared directly.

// sumBody begins a record's checksum, if the ring has checksums.
func (r *Ring) sumBody(body []byte) uint32 {
	if !r.sums {
		return 0
	}
	return wire.Checksum(body)
}

// sumSlot completes it with the bytes of the record's slot before the checksum.
func sumSlot(sum uint32, slot []byte) uint32 { return crc32.Update(sum, castagnoli, slot[:sumAt]) }

// intact reports whether a segment holds the record with this ordinal undamaged.
func (r *Ring) intact(in *segment, ordinal uint64) bool {
	b := in.entry(ordinal)
	s := decodeSlot(b)
	if binary.LittleEndian.Uint32(b[8:]) != uint32(ordinal) || uint64(s.off)+uint64(s.len) > uint64(len(in.data)) {
		return false
	}
	line := in.data[s.off : s.off+s.len]
	end := wire.AppendEnd(r.tail[:len(r.tail):len(r.tail)], s.seq)
	body, ok := bytes.CutSuffix(line, end)
	return ok && (r.info.otherSums || binary.LittleEndian.Uint32(b[sumAt:]) == sumSlot(wire.Checksum(body), b))
}
