package layout

import (
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// FindOwnLog is FindMainLog for a caller that will write to the log. Without a list of handlers, FindMainLog takes any JSON
// file, so the journal or a record must show that the file is ours. Otherwise the error is ErrNoLog.
func FindOwnLog(dir string) (Log, error) {
	log, err := FindMainLog(dir)
	if err != nil {
		return Log{}, err
	}
	if h, err := ReadJournal(dir); err == nil {
		if log.Name == fallbackLogName(dir) || slices.Contains(h.ApplyAll().Paths(), log.Name) {
			return log, nil
		}
	}
	files, err := List(log.Path)
	if err != nil {
		return Log{}, err
	}
	defer CloseFiles(files)
	if !slices.ContainsFunc(files, File.hasRecord) {
		return Log{}, fmt.Errorf("%w in %s: %s has no record that logbraid wrote", ErrNoLog, dir, log.Name)
	}
	return log, nil
}

// hasRecord reports whether the readable part of the file has a record.
func (f File) hasRecord() bool {
	h, done, err := f.Open()
	if err != nil {
		return false
	}
	defer done()
	text, err := Decompress(io.NewSectionReader(h, 0, math.MaxInt64))
	if err != nil {
		return false
	}
	defer text.Close()
	lines := NewLineReader(text)
	for {
		line, err := lines.Next()
		if err != nil && err != ErrTooLong {
			return false
		}
		if IsRecord(line) {
			return true
		}
	}
}

// IsRecord reports whether a line is a JSON record with a run and a seq, even if another tool has reformatted it.
func IsRecord(line []byte) bool {
	if _, ok := jsonline.ScanTrailer(line); ok {
		return line[0] == '{' // text may quote a record
	}
	canonical, converted := jsonline.AppendCanonical(nil, line)
	_, ok := jsonline.ScanTrailer(canonical)
	return converted && ok
}
