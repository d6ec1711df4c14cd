package reader

import (
	"fmt"
	"path"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// findTextCopies returns the files of text handlers that were named together with their directory's JSON log, as by a shell's *.
// Text has no run and seq, so its records would count twice. If the JSON log lacks some records, the text file is no copy. Either
// way the JSON log gets a note.
func findTextCopies(files []source.Info) (copies map[source.Info]bool, notes map[source.Info]string) {
	copies = map[source.Info]bool{}
	notes = map[source.Info]string{}
	for _, text := range files {
		if !isTextHandlerFile(text) {
			continue
		}
		isTwin := func(s source.Info) bool { return s.Handler.JSON && filesystem.SameFile(s.Dir, text.Dir) }
		complete := slices.IndexFunc(files, func(s source.Info) bool { return isTwin(s) && getsEveryRecord(s) })
		if complete >= 0 {
			copies[text] = true
			notes[files[complete]] = fmt.Sprintf("text copies of %s, such as %s, are skipped; to read one, name it alone",
				files[complete].Path, text.Path)
		} else if i := slices.IndexFunc(files, isTwin); i >= 0 {
			notes[files[i]] = fmt.Sprintf("records that are in both %s and %s count twice", files[i].Path, text.Path)
		}
	}
	return copies, notes
}

// isTextHandlerFile reports whether a text handler of the directory wrote the file, which may be a rotated one.
func isTextHandlerFile(s source.Info) bool {
	if !s.External {
		return false
	}
	output := s.Handler
	if rotated, ok := layout.ParseRotated(path.Base(s.Name)); ok && output.Path == "" {
		outputs, _ := layout.ReadHandlers(s.Dir)
		output, _ = layout.HandlerOf(outputs, path.Join(path.Dir(s.Name), rotated.Base))
	}
	return output.Path != "" && !output.JSON
}

func getsEveryRecord(s source.Info) bool {
	return s.Handler.DescribeOmissions() == "" && !layout.PlaceholderPattern.MatchString(s.Handler.Path)
}
