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

// A Cache stores the summaries of one log in the directory layout.SummaryCacheDir, in one cache file per log file. Any number of
// readers may use it concurrently, since each replaces whole files.
type Cache struct {
	Dir, LogName string // the log directory, and the log's name relative to it
}

// A FileSummaries holds the summaries of one log file, in order. Those of a compressed file cover all of it or nothing; others may
// have gaps.
type FileSummaries struct {
	cacheFile
	Compressed bool

	path string
	info fs.FileInfo // of the log file
}

// IsCurrentFor reports whether the log file with the given info is unchanged since f was loaded. info may be nil.
func (f FileSummaries) IsCurrentFor(info fs.FileInfo) bool {
	return os.SameFile(f.info, info) && info.Size() == f.LogSize && info.ModTime().UnixNano() == f.logModTime
}

// Load returns the saved summaries that are still valid for a log file. It returns an error only if the log file cannot be
// opened or examined. A missing or damaged cache file yields no summaries.
func (c Cache) Load(logFile layout.File) (FileSummaries, error) {
	h, done, err := logFile.Open()
	if err != nil {
		return FileSummaries{}, err
	}
	defer done()
	f, err := c.newFileSummaries(h)
	if err != nil {
		return f, err
	}
	data, _ := filesystem.ReadFile(f.path) // on an error, the caller counts the log file again
	saved := decode(data)
	if saved.LogSize == f.LogSize && saved.logModTime != f.logModTime { // edited in place
		return f, nil
	}
	for i, z := range slices.Backward(saved.Zones) { // crash recovery or a restored backup may have truncated the file
		if f.Compressed || z.matchesFile(h) {
			f.Zones = saved.Zones[:i+1]
			break
		}
	}
	return f, nil
}

// newFileSummaries returns an empty FileSummaries, with the path of the cache file for h. The cache key is the first line, which
// survives renaming. For a compressed file it is the size and the stored bytes at both ends, which needs no decompression.
func (c Cache) newFileSummaries(h *os.File) (FileSummaries, error) {
	info, err := h.Stat()
	if err != nil {
		return FileSummaries{}, err
	}
	sample := func(at int64) []byte {
		text := make([]byte, 2<<10)
		n, _ := h.ReadAt(text, max(0, at)) // reading the file reports the error
		return text[:n]
	}
	key := sample(0)
	f := FileSummaries{Compressed: layout.IsCompressed(bytes.NewReader(key)), info: info}
	f.LogSize, f.logModTime = info.Size(), info.ModTime().UnixNano()
	if f.Compressed {
		key = binary.AppendVarint(append(key, sample(f.LogSize-endChecksumLen)...), f.LogSize)
	} else {
		key, _, _ = bytes.Cut(key, []byte{'\n'})
	}
	sum := sha256.Sum256(key)
	f.path = layout.StatePath(c.Dir, layout.SummaryCacheDir, fmt.Sprintf("%s%x", c.prefix(), sum[:12]))
	return f, nil
}

func (c Cache) prefix() string { return fmt.Sprintf("%08x-", crc32.ChecksumIEEE([]byte(c.LogName))) }

// EnsureWritable creates the cache's directory, and reports whether summaries can be saved there. It returns false for a log
// directory that has no state directory.
func (c Cache) EnsureWritable() bool {
	dir := layout.StatePath(c.Dir, layout.SummaryCacheDir)
	state, err := os.Stat(layout.StatePath(c.Dir))
	if err != nil || filesystem.MkdirAll(dir, state.Mode().Perm()) != nil {
		return false
	}
	probe, err := os.CreateTemp(dir, c.prefix())
	if err != nil {
		return false
	}
	probe.Close()
	_ = os.Remove(probe.Name()) // on an error, Prune removes it later
	return true
}

// Save stores the summaries that end at or before an offset, and are worth loading.
func (f FileSummaries) Save(upTo int64) {
	if i := slices.IndexFunc(f.Zones, func(z *Summary) bool { return z.To > upTo }); i >= 0 {
		f.Zones = f.Zones[:i]
	}
	f.Zones = f.zonesWorthLoading()
	// On an error, the next reader counts again.
	_ = statefile.Save(f.path, f.encode(), f.info.Mode()&statefile.ModeShared|statefile.ModePrivate)
}

// zonesWorthLoading omits long series of tiny zones, such as those of many short jobs, unless the file is compressed. Loading their
// summaries costs as much as counting their text, and a query loads all summaries but counts only the text that it needs.
func (f FileSummaries) zonesWorthLoading() (kept []*Summary) {
	const series, minText = 256, 1 << 20
	for chunk := range slices.Chunk(f.Zones, series) {
		var text int64
		for _, z := range chunk {
			text += z.To - z.From
		}
		if f.Compressed || len(chunk) < series || text >= minText {
			kept = append(kept, chunk...)
		}
	}
	return kept
}

// Prune removes the summaries of files that were deleted or compressed.
func (c Cache) Prune() {
	dir := layout.StatePath(c.Dir, layout.SummaryCacheDir)
	entries, _ := os.ReadDir(dir) // before the log's listing, so that a newer file's summaries are not removed
	files, err := layout.List(filepath.Join(c.Dir, c.LogName))
	if err != nil {
		return
	}
	defer layout.CloseFiles(files)
	live := map[string]bool{}
	for _, file := range files {
		if h, done, err := file.Open(); err == nil {
			f, _ := c.newFileSummaries(h)
			live[filepath.Base(f.path)] = true
			done()
		}
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), c.prefix()) && !live[e.Name()] {
			_ = os.Remove(filepath.Join(dir, e.Name())) // on an error, the next Prune retries
		}
	}
	statefile.RemoveStaleTemps(dir)
}
