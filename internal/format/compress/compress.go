// Package compress compresses batches for transport. The message then carries an S2 block (github.com/klauspost/compress/s2)
// instead of the lines, and its header names the encoding.
package compress

import (
	"fmt"

	"github.com/klauspost/compress/s2"
)

const (
	// MaxSize is the maximum decoded size of a block, in bytes.
	MaxSize = 8 << 20

	// maxRatio limits the compression ratio, and so the work and memory that a short message can cause. Log lines each have
	// a different time and seq, so they reach about ten, or a few hundred if long messages repeat.
	maxRatio = 1024

	// minSize is the size in bytes below which a batch is sent uncompressed, because the per-message cost dominates.
	minSize = 1 << 10
)

// Encode returns p as a block. It reuses dst if that is large enough; dst must not overlap p. It returns false if p should
// be sent uncompressed: p is short, barely shrinks, or would be rejected by DecodedSize.
func Encode(dst, p []byte) ([]byte, bool) {
	if len(p) < minSize || len(p) > MaxSize {
		return dst, false
	}
	dst = EncodeBlock(dst, p)
	return dst, len(dst) <= len(p)-len(p)/8 && len(p)/maxRatio <= len(dst)
}

// EncodeBlock is Encode without its conditions.
func EncodeBlock(dst, p []byte) []byte {
	//lint:ignore SA1019 The wire format is S2, and released collectors cannot read its successor.
	return s2.Encode(dst[:cap(dst)], p)
}

// DecodedSize returns a block's decoded size in bytes, without decoding it. It fails if the input is not a block, or exceeds the
// limit on size or compression ratio.
func DecodedSize(block []byte) (int, error) {
	n, err := s2.DecodedLen(block)
	switch {
	case err != nil:
		return 0, fmt.Errorf("decode batch: %w", err)
	case n > MaxSize || n/maxRatio > len(block):
		return 0, fmt.Errorf("decode batch: %d bytes that stand for %d", len(block), n)
	}
	return n, nil
}

// Decode decompresses a block. It reuses dst if that is large enough; dst must not overlap the block.
func Decode(dst, block []byte) ([]byte, error) {
	if _, err := DecodedSize(block); err != nil {
		return nil, err
	}
	p, err := s2.Decode(dst[:0], block)
	if err != nil {
		return nil, fmt.Errorf("decode batch: %w", err)
	}
	return p, nil
}
