package layout

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"io"
	"math"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
)

// People keep backups beside a log, under names that rotation gives too: app.jsonl.2026-12-31 looks like a file of logrotate, and
// app.jsonl.261231 like one of ours. This file recognizes both.

// maxGenerationLead is how far a rotated file's number may be ahead of the journal before it can be a date. The lowest date
// of six digits is 010100.
const maxGenerationLead = 10_000

// IsFarAhead reports whether the name has the writer's form, but a number that may be a date. next is the journal's active generation.
func (r RotatedInfo) IsFarAhead(next uint64) bool {
	return r.Scheme == SchemeNative && r.Number > next+maxGenerationLead
}

// IsBackup reports whether a file whose number is far ahead is a copy, and not a later generation of a log whose journal is stale. A
// copy begins as a generation in the catalog does. Once retention has removed some of those, it suffices that the journal is
// no older than the file: the entry that removes the original follows the copy.
func IsBackup(s *journal.State, name string, head uint32, modTime time.Time) bool {
	isOriginal := func(g journal.CatalogEntry) bool { return head != 0 && g.HeadHash == head }
	if slices.ContainsFunc(s.CatalogEntries(name), isOriginal) || isOriginal(s.LastRetired[name]) {
		return true
	}
	journaledAt := s.LastEntryTime()
	if s.Rebuilt { // the entries of a rebuild are newer than the generations that the stale journal lacked
		journaledAt = time.UnixMilli(s.TimeCoverage.WrittenAt[name])
	}
	return s.RetiredUpTo[name] > 0 && modTime.Before(journaledAt.Add(time.Second)) // the journal rounds its times down
}

// AsDated returns the file with its number taken for a date.
func (f File) AsDated() File {
	f.Scheme = SchemeDated
	f.Number, f.Generation = 0, 0
	return f
}

// splitBackups separates the backups from the sorted files that have the writer's names.
func splitBackups(path string, files []File) (rotated, backups []File) {
	if len(files) == 0 || !files[len(files)-1].IsFarAhead(0) {
		return files, nil
	}
	dir, name, ok := LogDirOf(path)
	if !ok {
		return files, nil
	}
	if at, err := ReadCommittedCursor(dir, name); err != nil || !files[len(files)-1].IsFarAhead(at.Generation) {
		return files, nil // spares a log with many generations the parsing of its journal
	}
	s, _, _ := ReadState(path)
	for _, f := range files {
		if f.IsFarAhead(s.NextGen(name)) && f.isBackup(s, name) {
			backups = append(backups, f.AsDated())
		} else {
			rotated = append(rotated, f)
		}
	}
	return rotated, backups
}

func (f File) isBackup(s *journal.State, name string) bool {
	head, _ := f.ReadHeadHash() // reading the file reports the error
	info, err := os.Stat(f.Path)
	return err == nil && IsBackup(s, name, head, info.ModTime())
}

// withoutCopies leaves out each file under logrotate's names whose records are all in another file. Only a record of ours identifies a
// file, by its run and seq: a banner, or a layout without a time, begins many files with the same line.
func withoutCopies(files []File) []File {
	if !slices.ContainsFunc(files, func(f File) bool { return f.Scheme > SchemeNative && f.firstRecord() != "" }) {
		return files // without opening each of our own files
	}
	byFirstRecord := map[string][]File{}
	for _, f := range slices.Backward(files) {
		if first := f.firstRecord(); first != "" {
			byFirstRecord[first] = append(byFirstRecord[first], f)
		}
	}
	isCopy := map[string]bool{}
	for _, alike := range byFirstRecord {
		for _, f := range copiesAmong(alike) {
			isCopy[f.Path] = true
		}
	}
	return slices.DeleteFunc(files, func(f File) bool { return isCopy[f.Path] })
}

// firstRecord returns the file's first line if that is a record of ours, and otherwise "".
func (f File) firstRecord() string {
	line, _ := f.FirstLine() // reading the file reports the error
	if !IsRecord(line) {
		return ""
	}
	return string(line)
}

// copiesAmong returns the copies among files that begin with the same record. It compares each one only with the files that stay, since
// a comparison may decompress both, and a daily backup makes many.
func copiesAmong(alike []File) (copies []File) {
	if len(alike) < 2 {
		return nil
	}
	var originals, candidates []File
	ends := map[string]textEnd{}
	for _, f := range alike {
		if f.Scheme <= SchemeNative {
			originals = append(originals, f)
		}
	}
	for _, f := range alike {
		switch {
		case f.Scheme <= SchemeNative:
		case slices.ContainsFunc(originals, f.isGzipOf):
			copies = append(copies, f)
		default:
			candidates = append(candidates, f)
			ends[f.Path] = f.readEnd()
		}
	}
	slices.SortStableFunc(candidates, func(a, b File) int { return cmp.Compare(ends[b.Path].size, ends[a.Path].size) })
	for _, f := range candidates {
		if slices.ContainsFunc(originals, ends[f.Path].isIn) {
			copies = append(copies, f)
		} else {
			originals = append(originals, f)
		}
	}
	return copies
}

// isGzipOf reports whether f is a gzip archive of a file's beginning, by the CRC-32 and the size with which such an archive ends
// (RFC 1952). Every command lists the log, and decompressing the backups each time would cost ten times as much.
func (f File) isGzipOf(original File) bool {
	h, done, err := f.Open()
	if err != nil {
		return false
	}
	defer done()
	content := contentOf(h)
	var trailer struct{ CRC, Size uint32 }
	last := io.NewSectionReader(content, content.Size()-gzipTrailerSize, gzipTrailerSize)
	if compressionOf(content) != Gzip || binary.Read(last, binary.LittleEndian, &trailer) != nil || trailer.Size == 0 {
		return false
	}
	sum := crc32.NewIEEE()
	return original.copyText(sum, 0, int64(trailer.Size)) == nil && sum.Sum32() == trailer.CRC
}

const gzipTrailerSize = 8

// comparedBytes is how much of a copy's end is compared. It has at least the run and seq of the last record.
const comparedBytes = 256

// A textEnd is the size and the last bytes of a file's uncompressed text. It is zero if the file cannot be read.
type textEnd struct {
	size int64
	last []byte
}

// Write adds text to the end.
func (e *textEnd) Write(p []byte) (int, error) {
	e.size += int64(len(p))
	e.last = append(e.last, p[max(0, len(p)-comparedBytes):]...)
	e.last = e.last[max(0, len(e.last)-comparedBytes):]
	return len(p), nil
}

func (f File) readEnd() textEnd {
	h, done, err := f.Open()
	if err != nil {
		return textEnd{}
	}
	defer done()
	var end textEnd
	if content := contentOf(h); !IsCompressed(content) {
		end.size = max(0, content.Size()-comparedBytes)
	}
	if f.copyText(&end, end.size, math.MaxInt64) != nil {
		return textEnd{}
	}
	return end
}

// isIn reports whether a file has this end at the same offset. Its size would not show that, since it may have been truncated and
// written again.
func (e textEnd) isIn(f File) bool {
	var text bytes.Buffer
	err := f.copyText(&text, e.size-int64(len(e.last)), e.size)
	return err == nil && e.size > 0 && bytes.Equal(text.Bytes(), e.last)
}

// copyText copies a range of a file's uncompressed text, as far as the file has it.
func (f File) copyText(w io.Writer, from, to int64) error {
	h, done, err := f.Open()
	if err != nil {
		return err
	}
	defer done()
	content := contentOf(h)
	if !IsCompressed(content) {
		_, err := io.Copy(w, io.NewSectionReader(content, from, to-from))
		return err
	}
	text, err := Decompress(content)
	if err != nil {
		return err
	}
	defer text.Close()
	if _, err := io.CopyN(io.Discard, text, from); err != nil {
		return err
	}
	_, err = io.Copy(w, io.LimitReader(text, to-from))
	return err
}
