package logdir

import (
	"cmp"
	"context"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// groupByNumber splits a sorted list of rotated files into the forms of each generation.
func groupByNumber(files []layout.File) (groups [][]layout.File) {
	start := 0
	for i, f := range files {
		if i+1 == len(files) || files[i+1].Number != f.Number {
			groups = append(groups, files[start:i+1])
			start = i + 1
		}
	}
	return groups
}

// hasArchiveAfter reports whether the plain file at index i of a sorted list is followed by its archive.
func hasArchiveAfter(files []layout.File, i int) bool {
	return i+1 < len(files) && files[i+1].Path == files[i].Path+string(files[i+1].Compression)
}

// statGeneration returns the total size of a generation's files, and their oldest time: a newer one is that of a copy. A pair that
// the housekeeper is about to finish counts as its archive, since it must not push older files over the limit. plain is set if
// there is no archive. The error is fs.ErrNotExist if no regular file is left.
func (d *Dir) statGeneration(forms []layout.File, format layout.Compression) (total filesystem.Info, plain bool, err error) {
	var names []string
	for _, f := range forms {
		names = append(names, f.Path)
	}
	found := false
	for i := 0; i < len(names); i++ {
		info, err := d.root.Lstat(names[i])
		switch {
		case filesystem.IgnoreMissing(err) != nil:
			return total, false, err
		case err != nil: // it may just have been compressed or unpacked
			listed := func(name string) bool { return slices.Contains(names, name) }
			names = append(names, slices.DeleteFunc(forms[0].Forms(), listed)...)
		case !info.Mode.IsRegular():
		case !found:
			total, found = info, true
			plain = i == 0 && forms[0].Compression == layout.NoCompression
		case names[i] == names[0]+string(format) && looksFinished(total, info):
			total.Size = min(total.Size, info.Size)
			plain = false
		default:
			plain = false
			total.Size += info.Size
			if info.ModTime.Before(total.ModTime) {
				total.ModTime = info.ModTime
			}
		}
	}
	if !found {
		return total, false, fs.ErrNotExist
	}
	return total, plain, nil
}

// formsOf returns the names under which a listed file may exist by now, the plain one first. A rebuild can take minutes, and a tool
// may compress or unpack a rotated file meanwhile.
func formsOf(name string) []string {
	r, rotated := layout.ParseRotated(name)
	if !rotated || r.Scheme == layout.SchemeNumbered { // app.log.1 and app.log.1.gz may be different files
		return []string{name}
	}
	return layout.File{Path: name, RotatedInfo: r}.Forms()
}

// readWhole adds the runs of the form that holds the most. It skips forms that are gone or are no regular files.
func (s *seqScanner) readWhole(ctx context.Context, forms []string) (found bool, err error) {
	var handles []filesystem.Handle
	var openErr error
	for _, name := range forms {
		if info, err := s.dir.root.Lstat(name); isInaccessible(err) || err == nil && !info.Mode.IsRegular() {
			continue
		}
		h, err := s.dir.root.Open(name, os.O_RDONLY)
		if err == nil {
			defer h.Close()
			handles = append(handles, h)
		} else if filesystem.IgnoreMissing(err) != nil {
			openErr = err
		}
	}
	var whole *io.SectionReader
	for _, h := range handles {
		info, err := h.Stat() // only now: if a tool's input was gone, its output is complete
		if err != nil {
			return false, err
		}
		if content := io.NewSectionReader(h, 0, info.Size); whole == nil || layout.HoldsMore(content, whole) {
			whole = content
		}
	}
	if whole != nil {
		found, err = s.scanRuns(ctx, forms[0], whole)
	}
	return found, cmp.Or(err, openErr)
}
