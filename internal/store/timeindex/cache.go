package timeindex

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A Cache keeps the summaries of one log in layout.Index, in a file for each of the log's. Any number of readers may use it at
// once: each replaces whole files.
type Cache struct {
	Dir, Log string // the log directory, and the log's name below it
}

// A File is the summaries of one log file, in order. Those of a compressed file cover all of it or nothing; others may have gaps.
type File struct {
	stored
	Packed bool

	path string
	info fs.FileInfo // of the log file
}

// Describes reports whether a log file is as it was when f was loaded. info may be nil.
func (f File) Describes(info fs.FileInfo) bool {
	return os.SameFile(f.info, info) && info.Size() == f.Size && info.ModTime().UnixNano() == f.modified
}

// Load returns the summaries that still hold for a file. The error is one of the log file.
func (c Cache) Load(of layout.File) (File, error) {
	h, done, err := of.Open()
	if err != nil {
		return File{}, err
	}
	defer done()
	f, err := c.identify(h)
	if err != nil {
		return f, err
	}
	data, _ := filesystem.ReadFile(f.path) // without it the log file is read
	saved := decode(data)
	if saved.Size == f.Size && saved.modified != f.modified { // edited in place
		return f, nil
	}
	for i, z := range slices.Backward(saved.Zones) { // recovery or a restored backup may have cut the file
		if f.Packed || z.standsIn(h) {
			f.Zones = saved.Zones[:i+1]
			break
		}
	}
	return f, nil
}

// identify names a file by its first line, which survives renaming. A compressed one is named by its size and the stored bytes at
// both ends, which needs no decompression.
func (c Cache) identify(h *os.File) (File, error) {
	info, err := h.Stat()
	if err != nil {
		return File{}, err
	}
	sample := func(at int64) []byte {
		text := make([]byte, 2<<10)
		n, _ := h.ReadAt(text, max(0, at)) // reading the file reports the error
		return text[:n]
	}
	key := sample(0)
	f := File{Packed: layout.Packed(bytes.NewReader(key)), info: info}
	f.Size, f.modified = info.Size(), info.ModTime().UnixNano()
	if f.Packed {
		key = binary.AppendVarint(append(key, sample(f.Size-endSize)...), f.Size)
	} else {
		key, _, _ = bytes.Cut(key, []byte{'\n'})
	}
	sum := sha256.Sum256(key)
	f.path = layout.State(c.Dir, layout.Index, fmt.Sprintf("%s%x", c.prefix(), sum[:12]))
	return f, nil
}

func (c Cache) prefix() string { return fmt.Sprintf("%08x-", crc32.ChecksumIEEE([]byte(c.Log))) }

// Writable creates the cache's directory, and reports whether summaries can be saved there. A directory without state gets none.
func (c Cache) Writable() bool {
	dir := layout.State(c.Dir, layout.Index)
	state, err := os.Stat(layout.State(c.Dir))
	if err != nil || filesystem.MkdirAll(dir, state.Mode().Perm()) != nil {
		return false
	}
	probe, err := os.CreateTemp(dir, c.prefix())
	if err != nil {
		return false
	}
	probe.Close()
	_ = os.Remove(probe.Name()) // or Prune does
	return true
}

// Save stores the summaries that end at or before an offset.
func (f File) Save(upTo int64) {
	if i := slices.IndexFunc(f.Zones, func(z Summary) bool { return z.To > upTo }); i >= 0 {
		f.Zones = f.Zones[:i]
	}
	_ = statefile.Save(f.path, f.encode(), f.info.Mode()&statefile.Shared|statefile.Private) // the next reader counts again
}

// Prune removes the summaries of files that were deleted or compressed.
func (c Cache) Prune() {
	dir := layout.State(c.Dir, layout.Index)
	entries, _ := os.ReadDir(dir) // first, so that it is not newer than the listing
	files, err := layout.List(filepath.Join(c.Dir, c.Log))
	if err != nil {
		return
	}
	defer layout.Close(files)
	live := map[string]bool{}
	for _, file := range files {
		if h, done, err := file.Open(); err == nil {
			f, _ := c.identify(h)
			live[filepath.Base(f.path)] = true
			done()
		}
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), c.prefix()) && !live[e.Name()] {
			_ = os.Remove(filepath.Join(dir, e.Name())) // or the next time
		}
	}
	statefile.Sweep(dir)
}
