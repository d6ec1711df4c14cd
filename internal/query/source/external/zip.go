package external

import "bytes"

// A zipCheck recognizes a zip archive, which readers do not unpack, by the first bytes of a file or pipe.
type zipCheck struct {
	begun      bool
	isZip      bool
	compressed bool // otherwise its first member is stored as plain text
}

// filter takes each chunk of the input in turn, and returns what is worth parsing.
func (z *zipCheck) filter(chunk []byte) []byte {
	const methodOffset = 8 // in the local file header; method 0 is "stored"
	if !z.begun && len(chunk) > 0 {
		z.begun = true
		z.isZip = len(chunk) > methodOffset && bytes.HasPrefix(chunk, []byte("PK\x03\x04"))
		z.compressed = z.isZip && chunk[methodOffset] != 0
	}
	if z.compressed {
		return nil
	}
	return chunk
}

func (z *zipCheck) note(name string) string {
	if z.compressed {
		return name + " is not read: it is a zip archive; unpack it first"
	}
	return name + " is read as plain text, but it is a zip archive; unpack it first"
}
