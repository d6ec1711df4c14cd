package logdir

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// pack compresses, brings the result to the disk, and reads it back: either form has a checksum.
func pack(ctx context.Context, out filesystem.Handle, in io.Reader, c layout.Compression) (err error) {
	var z io.WriteCloser = gzip.NewWriter(out)
	if c == layout.Zstd {
		// Log lines repeat what stands close before them, so a higher level or a larger window gains next to nothing.
		z, err = zstd.NewWriter(out, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(1<<20))
		if err != nil {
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
	r, err := layout.Unpack(io.NewSectionReader(out, 0, info.Size))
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
