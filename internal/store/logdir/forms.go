package logdir

import (
	"io/fs"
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
// the housekeeper is about to finish counts once, since it must not push older files over the limit. The error is
// fs.ErrNotExist if no regular file is left.
func (d *Dir) statGeneration(forms []layout.File, format layout.Compression) (filesystem.Info, error) {
	var names []string
	for _, f := range forms {
		names = append(names, f.Path)
	}
	var total filesystem.Info
	found := false
	for i := 0; i < len(names); i++ {
		info, err := d.root.Lstat(names[i])
		switch {
		case filesystem.IgnoreMissing(err) != nil:
			return total, err
		case err != nil: // it may just have been compressed or unpacked
			listed := func(name string) bool { return slices.Contains(names, name) }
			names = append(names, slices.DeleteFunc(forms[0].Forms(), listed)...)
		case !info.Mode.IsRegular():
		case !found:
			total, found = info, true
		case names[i] == names[0]+string(format) && looksFinished(total, info):
		default:
			total.Size += info.Size
			if info.ModTime.Before(total.ModTime) {
				total.ModTime = info.ModTime
			}
		}
	}
	if !found {
		return total, fs.ErrNotExist
	}
	return total, nil
}
