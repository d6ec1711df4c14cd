package reader

import (
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// withoutTextCopies removes the files of text handlers that were named together with their directory's JSON log, as by a
// shell's *. Text has no run and seq, so its records would count twice. If the JSON log lacks some records, the text file is
// kept. Either way the JSON source gets a note.
func withoutTextCopies(sources []Source) []Source {
	var copies []Source
	for _, text := range sources {
		if !text.isTextHandlerFile() {
			continue
		}
		isTwin := func(s Source) bool { return s.Handler.JSON && sameFile(s.Dir, text.Dir) }
		complete := slices.IndexFunc(sources, func(s Source) bool { return isTwin(s) && s.getsEveryRecord() })
		if complete >= 0 {
			copies = append(copies, text)
			sources[complete].copyNote = fmt.Sprintf("text copies of %s, such as %s, are skipped; to read one, name it alone", sources[complete].Path, text.Path)
		} else if i := slices.IndexFunc(sources, isTwin); i >= 0 {
			sources[i].copyNote = fmt.Sprintf("records that are in both %s and %s count twice", sources[i].Path, text.Path)
		}
	}
	return slices.DeleteFunc(sources, func(s Source) bool { return slices.Contains(copies, s) })
}

// isTextHandlerFile reports whether a text handler of the directory wrote the file, which may be a rotated one.
func (s Source) isTextHandlerFile() bool {
	if !s.foreign || s.pipe != nil {
		return false
	}
	output := s.Handler
	if rotated, ok := layout.ParseRotated(path.Base(s.Name)); ok && output.Path == "" {
		outputs, _ := layout.ReadHandlers(s.Dir)
		output, _ = layout.HandlerOf(outputs, path.Join(path.Dir(s.Name), rotated.Base))
	}
	return output.Path != "" && !output.JSON
}

func (s Source) getsEveryRecord() bool {
	return s.Handler.DescribeOmissions() == "" && !layout.PlaceholderPattern.MatchString(s.Handler.Path)
}

func sameFile(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}
