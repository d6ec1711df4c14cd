package overview

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// A File describes a log file together with its rotated files.
type File struct {
	Name    string `json:"name"`
	Size    int64  `json:"size"` // of the current file
	Rotated int    `json:"rotated"`
	Total   int64  `json:"total"`
}

// files lists the logs of directories, the largest first.
func files(dirs []string) []File {
	all := []File{}
	for _, dir := range dirs {
		logs, _ := layout.Logs(dir) // the verdict reports a missing directory
		rotated, listed := map[string][]string{}, map[string]bool{}
		for _, log := range logs {
			if folder := filepath.Dir(log.Path); !listed[folder] { // list it once: it may hold a log for each of a thousand workers
				listed[folder] = true
				entries, _ := os.ReadDir(folder)
				for _, e := range entries {
					if r, ok := layout.ParseRotated(e.Name()); ok && !r.Temporary {
						base := filepath.Join(folder, r.Base)
						rotated[base] = append(rotated[base], filepath.Join(folder, e.Name()))
					}
				}
			}
			f := File{Name: log.Name, Size: sizeOf(log.Path), Rotated: len(rotated[log.Path])}
			f.Total = f.Size
			if len(dirs) > 1 {
				f.Name = log.Path
			}
			for _, path := range rotated[log.Path] {
				f.Total += sizeOf(path)
			}
			all = append(all, f)
		}
	}
	slices.SortStableFunc(all, func(a, b File) int { return cmp.Compare(b.Total, a.Total) })
	return all
}

func sizeOf(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0 // rotated or deleted a moment ago
	}
	return info.Size()
}
