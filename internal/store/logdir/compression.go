package logdir

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/store/filesystem"
)

// Compression is the form of rotated files. Its value is what the compressed file's name ends in.
type Compression string

// The forms of rotated files.
const (
	NoCompression Compression = ""
	Gzip          Compression = ".gz"
	Zstd          Compression = ".zst"
)

// ParseCompression reads none, gzip or zstd.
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

// pack compresses, brings the result to the disk, and reads it back: either form has a checksum.
func pack(ctx context.Context, out filesystem.Handle, in io.Reader, c Compression) (err error) {
	var z io.WriteCloser = gzip.NewWriter(out)
	if c == Zstd {
		if z, err = zstd.NewWriter(out, zstd.WithEncoderConcurrency(1)); err != nil {
			return err
		}
	}
	length, err := io.Copy(z, untilDone{ctx, in})
	if err = errors.Join(err, z.Close()); err != nil {
		return err
	}
	if err := out.Sync(); err != nil {
		return err
	}
	info, err := out.Stat()
	if err != nil {
		return err
	}
	r, err := Unpack(io.NewSectionReader(out, 0, info.Size))
	if err != nil {
		return fmt.Errorf("read back: %w", err)
	}
	defer r.Close()
	back, err := io.Copy(io.Discard, untilDone{ctx, r})
	if err == nil && back != length {
		err = fmt.Errorf("%d bytes, should be %d", back, length)
	}
	if err != nil {
		return fmt.Errorf("read back: %w", err)
	}
	return nil
}

// untilDone is a reader that fails when its context is done.
type untilDone struct {
	ctx context.Context
	io.Reader
}

func (r untilDone) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}

// Unpack reads a file that may be compressed. Its first bytes say so: a name proves nothing.
func Unpack(in io.Reader) (io.ReadCloser, error) {
	b := bufio.NewReaderSize(in, 64<<10)
	magic, err := b.Peek(4)
	if err != nil && err != io.EOF {
		return nil, err
	}
	switch {
	case bytes.HasPrefix(magic, []byte{0x1f, 0x8b}):
		return gzip.NewReader(b)
	case bytes.HasPrefix(magic, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		z, err := zstd.NewReader(b, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		return z.IOReadCloser(), nil
	}
	return io.NopCloser(b), nil
}
