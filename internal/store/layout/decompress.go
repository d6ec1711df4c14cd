package layout

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// Compression is the format of a rotated file. Its value is the file name's suffix.
type Compression string

// The formats that the writer produces.
const (
	NoCompression Compression = ""
	Gzip          Compression = ".gz"
	Zstd          Compression = ".zst"
)

// Formats that only logrotate produces.
const (
	bzip Compression = ".bz2"
	xz   Compression = ".xz"
)

var compressions = []Compression{Gzip, Zstd, bzip, xz}

const magicSize = 4

func sniff(magic []byte) Compression {
	switch {
	case bytes.HasPrefix(magic, []byte("\x1f\x8b")):
		return Gzip
	case bytes.HasPrefix(magic, []byte("\x28\xb5\x2f\xfd")):
		return Zstd
	case bytes.HasPrefix(magic, []byte("BZh")):
		return bzip
	case bytes.HasPrefix(magic, []byte("\xfd7zX")):
		return xz
	}
	return NoCompression
}

// IsCompressed reports whether a file is compressed, so that it can only be read from its beginning.
func IsCompressed(f io.ReaderAt) bool { return compressionOf(f) != NoCompression }

func compressionOf(f io.ReaderAt) Compression {
	var magic [magicSize]byte
	n, _ := f.ReadAt(magic[:], 0) // reading the file reports the error
	return sniff(magic[:n])
}

// Decompress returns a reader that decompresses in if necessary. It detects the format from the first bytes, because a file name
// proves nothing.
func Decompress(in io.Reader) (io.ReadCloser, error) {
	b := bufio.NewReaderSize(in, 64<<10)
	magic, err := b.Peek(magicSize)
	if err != nil && err != io.EOF {
		return nil, err
	}
	switch sniff(magic) {
	case Gzip:
		return gzip.NewReader(b)
	case Zstd:
		z, err := zstd.NewReader(b, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		return z.IOReadCloser(), nil
	case bzip:
		return io.NopCloser(bzip2.NewReader(b)), nil
	case xz:
		return nil, fmt.Errorf("%w: xz; decompress the file, and have logrotate use gzip or zstd", errors.ErrUnsupported)
	}
	return io.NopCloser(b), nil
}

// ParseCompression parses none, gzip or zstd.
func ParseCompression(s string) (Compression, error) {
	switch strings.ToLower(s) {
	case "", "none", "off":
		return NoCompression, nil
	case "gzip", "gz":
		return Gzip, nil
	case "zstd", "zst":
		return Zstd, nil
	}
	return NoCompression, fmt.Errorf("unknown compression %q (none, gzip or zstd)", s)
}
