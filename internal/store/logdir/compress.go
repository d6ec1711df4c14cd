package logdir

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A compression replaces a plain rotated file with an archive. It may be interrupted at any step:
//
//  1. compress app.log.000007 into app.log.000007.gz.tmp
//  2. fsync it and read it back
//  3. rename it to app.log.000007.gz, and fsync the directory
//  4. remove app.log.000007
//
// The next plan removes the temporary file, or does step 4. A tool such as gzip or gunzip may work on the same file at any
// moment, and deletes its input when it is done. So a compression never removes an archive, and gives way to the tool.
type compression struct {
	yield  func() error // called before each read; its error aborts the compression
	root   filesystem.Root
	format layout.Compression
	name   string // of the plain file
	plain  filesystem.Handle
	info   filesystem.Info // of plain, when it was opened
}

// compress replaces a plain file with a compressed one, unless another program is working on it or has made an archive.
func (h *housekeeper) compress(p *housekeepingPlan, g rotatedFile) error {
	plain, err := p.root.Open(g.name, os.O_RDONLY)
	if err != nil {
		return filesystem.IgnoreMissing(err)
	}
	defer plain.Close()
	info, err := plain.Stat()
	if err != nil {
		return err
	}
	c := compression{root: p.root, format: p.compression, name: g.name, plain: plain, info: info}
	c.yield = func() error { return h.yield(info.Size) }
	if h.compressing[c.temporaryName()] {
		return nil // it has shrunk, and would overtake itself
	}
	h.compressing[c.temporaryName()] = true
	defer delete(h.compressing, c.temporaryName())
	if c.hasArchive() {
		return c.finishPair()
	}
	return c.run()
}

func (c *compression) archiveName() string { return c.name + string(c.format) }

func (c *compression) temporaryName() string { return c.archiveName() + ".tmp" }

// hasArchive reports whether an archive of any format may exist.
func (c *compression) hasArchive() bool {
	return slices.ContainsFunc(layout.File{Path: c.name}.Forms()[1:], func(name string) bool {
		_, err := c.root.Lstat(name)
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// isUnchanged reports whether a name still refers to the same file, at the same size.
func (c *compression) isUnchanged(name string, before filesystem.Info) bool {
	now, err := c.root.Lstat(name)
	return err == nil && now.ID == before.ID && now.Size == before.Size
}

func (c *compression) run() error {
	tmp := c.temporaryName()
	verified, err := c.writeTemporary(tmp)
	if err != nil || !c.mayInstall(tmp, verified) {
		_ = c.root.Remove(tmp) // the next plan retries
		return filesystem.IgnoreMissing(err)
	}
	if err := c.root.RenameNoReplace(tmp, c.archiveName()); err != nil {
		_ = c.root.Remove(tmp)
		if errors.Is(err, fs.ErrExist) {
			return nil // a tool has begun since the check
		}
		return filesystem.IgnoreMissing(err)
	}
	archive, err := c.root.Lstat(c.archiveName())
	if err != nil {
		return filesystem.IgnoreMissing(err)
	}
	return c.removePlain(archive)
}

// mayInstall reports whether tmp is still the verified file, and no tool has touched the plain one. If a cleaner has removed
// tmp, SetAccess has created an empty file in its place.
func (c *compression) mayInstall(tmp string, verified filesystem.Info) bool {
	return c.isUnchanged(tmp, verified) && !c.hasArchive() && c.isUnchanged(c.name, c.info)
}

// writeTemporary does steps 1 and 2, and describes the file that it has verified.
func (c *compression) writeTemporary(tmp string) (verified filesystem.Info, err error) {
	out, err := createLike(c.root, tmp, c.info)
	if err != nil {
		return verified, err
	}
	err = compressAndSync(c.yield, out, io.NewSectionReader(c.plain, 0, c.info.Size), c.format)
	if err == nil {
		verified, err = readBack(c.yield, out, c.info.Size)
	}
	err = errors.Join(err, out.Close())
	if err != nil {
		return verified, err
	}
	if err := c.root.SetAccess(tmp, c.info.Mode, c.info.Owner); err != nil {
		return verified, err
	}
	return verified, c.root.SetModTime(tmp, c.info.ModTime)
}

// removePlain syncs the directory and does step 4, unless a tool has meanwhile replaced or removed one of the two files.
func (c *compression) removePlain(archive filesystem.Info) error {
	if err := c.root.Sync(path.Dir(c.name)); err != nil {
		return err
	}
	if !c.isUnchanged(c.archiveName(), archive) || !c.isUnchanged(c.name, c.info) {
		return nil
	}
	return filesystem.IgnoreMissing(c.root.Remove(c.name))
}

// looksFinished reports whether a pair is as step 3 leaves it. The tools, too, give their output the time of their input only
// when it is complete.
func looksFinished(plain, archive filesystem.Info) bool {
	return archive.Mode.IsRegular() && archive.ModTime.Equal(plain.ModTime)
}

// unpackGrace is how long a tool may take between finishing a plain file and removing the archive.
const unpackGrace = time.Minute

// mayBeUnpacking reports whether gunzip may be about to remove the archive of a pair that looks finished.
func mayBeUnpacking(plain, archive filesystem.Info) bool {
	return plain.ChangeTime.After(archive.ChangeTime) && time.Since(plain.ChangeTime) < unpackGrace
}

// finishPair removes the plain file if a finished archive in our format has the same text. Any other pair stays.
func (c *compression) finishPair() error {
	info, err := c.root.Lstat(c.archiveName())
	if err != nil || !looksFinished(c.info, info) || mayBeUnpacking(c.info, info) {
		return filesystem.IgnoreMissing(err)
	}
	archive, err := c.root.Open(c.archiveName(), os.O_RDWR) // Windows cannot sync a read-only handle
	if errors.Is(err, fs.ErrPermission) {
		archive, err = c.root.Open(c.archiveName(), os.O_RDONLY)
	}
	if err != nil {
		return filesystem.IgnoreMissing(err)
	}
	defer archive.Close()
	unpacked := c.hashText(archive, info.Size)
	if unpacked == nil || !bytes.Equal(unpacked, c.hashText(c.plain, c.info.Size)) {
		return nil
	}
	if err := archive.Sync(); err != nil { // gzip does not
		return err
	}
	return c.removePlain(info)
}

// hashText returns the hash of a file's uncompressed text, or nil if it cannot be read to its end.
func (c *compression) hashText(f io.ReaderAt, size int64) []byte {
	text, err := layout.Decompress(io.NewSectionReader(f, 0, size))
	if err != nil {
		return nil
	}
	defer text.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, yieldingReader{c.yield, text}); err != nil {
		return nil
	}
	return hash.Sum(nil)
}

// compressAndSync compresses in to out, and syncs out.
func compressAndSync(yield func() error, out filesystem.Handle, in *io.SectionReader, c layout.Compression) error {
	var z io.WriteCloser = gzip.NewWriter(out)
	if c == layout.Zstd {
		// Log lines mostly repeat nearby lines, so a higher level or a larger window gains almost nothing.
		encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(1<<20))
		if err != nil {
			return err
		}
		encoder.ResetContentSize(out, in.Size()) // spares readers the decompression once unzstd has put the plain file beside it
		z = encoder
	}
	_, err := io.Copy(z, yieldingReader{yield, in})
	err = errors.Join(err, z.Close())
	if err != nil {
		return err
	}
	return out.Sync()
}

// readBack checks that an archive unpacks to length bytes, and describes the file that it has read. Both formats have a
// checksum, so that verifies the content.
func readBack(yield func() error, archive filesystem.Handle, length int64) (filesystem.Info, error) {
	info, err := archive.Stat()
	if err != nil {
		return info, err
	}
	r, err := layout.Decompress(io.NewSectionReader(archive, 0, info.Size))
	if err != nil {
		return info, fmt.Errorf("read back: %w", err)
	}
	defer r.Close()
	unpacked, err := io.Copy(io.Discard, yieldingReader{yield, r})
	if err == nil && unpacked != length {
		err = fmt.Errorf("%d bytes, should be %d", unpacked, length)
	}
	if err != nil {
		return info, fmt.Errorf("read back: %w", err)
	}
	return info, nil
}

// yieldingReader is a reader that calls yield before each read, and fails if that does.
type yieldingReader struct {
	yield func() error
	io.Reader
}

func (r yieldingReader) Read(p []byte) (int, error) {
	if err := r.yield(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
