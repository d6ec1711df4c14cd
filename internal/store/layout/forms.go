package layout

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// A rotated file may exist in several forms: plain, and as archives. Any of them may be unfinished, because gzip or gunzip is
// writing it or was killed. Only the content shows which is whole, since a copy of the directory has other times.

// Forms returns the paths that a rotated file can have, the plain one first.
func (f File) Forms() []string {
	plain := strings.TrimSuffix(f.Path, string(f.Compression))
	paths := []string{plain}
	for _, c := range compressions {
		paths = append(paths, plain+string(c))
	}
	return paths
}

// HoldsMore reports whether a has more text than b, another form of the same file. An unfinished archive holds less than
// any other form. An xz archive, which we cannot read, loses a tie. HoldsMore may decompress both.
func HoldsMore(a, b *io.SectionReader) bool {
	if !IsCompressed(b) && declaresSize(a, b.Size()) {
		return false
	}
	if compressionOf(b) == xz {
		return textSize(a) >= textSize(b)
	}
	return textSize(a) > textSize(b)
}

// declaresSize reports whether an archive states that its text has this size. That spares decompressing the archives of a
// tool that keeps its input.
func declaresSize(archive *io.SectionReader, size int64) bool {
	var head [zstd.HeaderMaxSize]byte
	n, _ := archive.ReadAt(head[:], 0) // after an error nothing matches
	switch sniff(head[:n]) {
	case Gzip:
		var trailer [4]byte // ISIZE of RFC 1952
		_, err := archive.ReadAt(trailer[:], archive.Size()-int64(len(trailer)))
		return err == nil && size > 0 && binary.LittleEndian.Uint32(trailer[:]) == uint32(size)
	case Zstd:
		var h zstd.Header
		return h.Decode(head[:n]) == nil && h.HasFCS && h.FrameContentSize == uint64(size)
	}
	return false
}

// textSize returns a file's uncompressed size, or -1 if it is an unfinished or damaged archive.
func textSize(f *io.SectionReader) int64 {
	switch compressionOf(f) {
	case NoCompression:
		return f.Size()
	case xz:
		return xzTextSize(f)
	}
	text, err := Decompress(io.NewSectionReader(f, 0, f.Size()))
	if err != nil {
		return -1
	}
	defer text.Close()
	size, err := io.Copy(io.Discard, text)
	if err != nil {
		return -1
	}
	return size
}

// xzTextSize is textSize for xz. It adds up the index at the archive's end: see "The .xz File Format", sections 2.1.2 and 4.
func xzTextSize(archive *io.SectionReader) (size int64) {
	var footer [12]byte
	footerAt := archive.Size() - int64(len(footer))
	if _, err := archive.ReadAt(footer[:], footerAt); err != nil || string(footer[10:]) != "YZ" {
		return -1
	}
	indexSize := 4 * (int64(binary.LittleEndian.Uint32(footer[4:])) + 1)
	if indexSize > footerAt {
		return -1
	}
	index := bufio.NewReader(io.NewSectionReader(archive, footerAt-indexSize+1, indexSize-1)) // after its indicator byte
	blocks, err := binary.ReadUvarint(index)
	for ; err == nil && blocks > 0; blocks-- {
		_, storedErr := binary.ReadUvarint(index)
		text, textErr := binary.ReadUvarint(index)
		size += int64(text)
		err = errors.Join(storedErr, textErr)
	}
	if err != nil {
		return -1
	}
	return size
}

// wholeOf returns the whole one of two listed forms, or a if they are alike. If one cannot be opened, it returns the other.
func wholeOf(a, b File) File {
	if a.Path == b.Path {
		return a
	}
	second, err := filesystem.Open(b.Path)
	if err != nil {
		return a
	}
	defer second.Close()
	first, err := filesystem.Open(a.Path)
	if err != nil {
		return b
	}
	defer first.Close()
	inA, inB := contentOf(first), contentOf(second)
	a.wholeSize, b.wholeSize = inA.Size(), inB.Size()
	if HoldsMore(inB, inA) {
		return b
	}
	return a
}

// switchToWhole returns h, an open form of f, or closes it and returns a form that holds more. A tool may have begun to write h
// since f was listed.
func (f File) switchToWhole(h *os.File) *os.File {
	if f.Scheme == 0 || f.Scheme == SchemeNumbered {
		return h // app.log.1 and app.log.1.gz may be different files
	}
	if f.wholeSize > 0 && h.Name() == f.Path && contentOf(h).Size() == f.wholeSize {
		return h
	}
	opened := h.Name()
	for _, path := range f.Forms() {
		if path == opened {
			continue
		}
		other, err := filesystem.Open(path)
		if err != nil {
			continue
		}
		if HoldsMore(contentOf(other), contentOf(h)) {
			h, other = other, h
		}
		other.Close()
	}
	return h
}

// contentOf returns the bytes that a file has now.
func contentOf(h *os.File) *io.SectionReader {
	var size int64
	if info, err := h.Stat(); err == nil && info.Mode().IsRegular() {
		size = info.Size()
	}
	return io.NewSectionReader(h, 0, size)
}
