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

// compressAndVerify compresses in to out, syncs out, and reads it back. Both formats have a checksum, so reading back
// verifies the content.
func compressAndVerify(ctx context.Context, out filesystem.Handle, in io.Reader, c layout.Compression) (err error) {
	var z io.WriteCloser = gzip.NewWriter(out)
	if c == layout.Zstd {
		// Log lines mostly repeat nearby lines, so a higher level or a larger window gains almost nothing.
		z, err = zstd.NewWriter(out, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(1<<20))
		if err != nil {
			return err
		}
	}
	length, err := io.Copy(z, contextReader{ctx, in})
	err = errors.Join(err, z.Close())
	if err != nil {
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
	back, err := io.Copy(io.Discard, contextReader{ctx, r})
	if err == nil && back != length {
		err = fmt.Errorf("%d bytes, should be %d", back, length)
	}
	if err != nil {
		return fmt.Errorf("read back: %w", err)
	}
	return nil
}

// contextReader is a reader that fails once its context is done.
type contextReader struct {
	ctx context.Context
	io.Reader
}

func (r contextReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
