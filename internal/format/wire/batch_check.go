package wire

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC-32C (Castagnoli, as in RFC 3720) of p.
func Checksum(p []byte) uint32 { return crc32.Checksum(p, castagnoli) }

// Check returns an error if a batch's decoded lines do not match the header b. tail is the result of [AppendTail] for the
// identity that the subject and b name. Each line must begin in logbraid's layout, and end with tail, its seq and a brace.
// The seqs must strictly increase from First to Last. Check parses only the two ends of a line; the CRC covers the middle.
func (b Batch) Check(payload, tail []byte) error {
	if err := b.check(payload, tail); err != nil {
		return fmt.Errorf("check batch: %w", err)
	}
	return nil
}

func (b Batch) check(payload, tail []byte) error {
	if sum := Checksum(payload); sum != b.CRC {
		return fmt.Errorf("crc is %08x, header says %08x", sum, b.CRC)
	}
	if b.End {
		if len(payload) != 0 {
			return errors.New("an end with a payload")
		}
		return nil
	}
	n, last := 0, uint64(0)
	for len(payload) > 0 {
		n++
		end := bytes.IndexByte(payload, '\n')
		if end < 0 {
			return fmt.Errorf("line %d has no newline", n)
		}
		line := payload[:end]
		payload = payload[end+1:]
		if level, _ := jsonline.ScanLevel(line); level == 0 {
			return fmt.Errorf("line %d does not begin as a record", n)
		}
		seq, at, ok := jsonline.ScanSeq(line)
		if !ok || !bytes.HasSuffix(line[:at], tail) {
			return fmt.Errorf("line %d does not end with the identity of its run", n)
		}
		wrongFirst := n == 1 && seq != b.First
		if wrongFirst || seq <= last || seq > b.Last {
			return fmt.Errorf("line %d has seq %d, header says %d to %d", n, seq, b.First, b.Last)
		}
		last = seq
	}
	if n != b.Count || last != b.Last {
		return fmt.Errorf("%d lines up to %d, header says %d up to %d", n, last, b.Count, b.Last)
	}
	return nil
}

// LinesAfter returns the trailing lines of a checked payload whose seq is above the given one, and their number.
func LinesAfter(payload []byte, seq uint64) (rest []byte, n int) {
	for len(payload) > 0 {
		end := bytes.IndexByte(payload, '\n')
		if of, _, _ := jsonline.ScanSeq(payload[:end]); of > seq {
			return payload, bytes.Count(payload, []byte{'\n'})
		}
		payload = payload[end+1:]
	}
	return nil, 0
}
