package external

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
)

// maxListedRuns limits the note on files of the same name.
const maxListedRuns = 10

// SameNameNote returns a note on the external files that share a worker name, or "". It gives their runs, which differ.
func SameNameNote(all []Source) string {
	var runs []string
	for _, s := range sameNameSources(all) {
		if len(runs) > maxListedRuns {
			break
		}
		if first, ok := source.ReadFirst(context.Background(), s, source.Request{}); !ok || first.App != source.ExternalApp { // it names its own workers
			continue
		}
		rotated, done, _ := logfile.List(s.Path) // reading the files reports the error
		done()
		for _, p := range rotated {
			runs = append(runs, fileRunID(p.Path, 0)+" is "+p.Path)
		}
	}
	if len(runs) < 2 {
		return ""
	}
	note := fmt.Sprintf("files of the same name count as one worker; tell them apart with --run ID, or --by run in a query: %s",
		strings.Join(runs[:min(len(runs), maxListedRuns)], ", "))
	if len(runs) > maxListedRuns {
		note += program.RewriteCommands(`; for the others, see "logbraid query count --by worker,run FILE"`)
	}
	return note
}

// sameNameSources returns the external files that have a namesake in another directory.
func sameNameSources(all []Source) (sources []Source) {
	var files []Source
	seenRuns := map[string]bool{} // a file may be named both by a relative and an absolute path
	countByName := map[string]int{}
	for _, s := range all {
		if run := fileRunID(s.Path, 0); !seenRuns[run] {
			seenRuns[run] = true
			countByName[filepath.Base(s.Path)]++
			files = append(files, s)
		}
	}
	for _, s := range files {
		if countByName[filepath.Base(s.Path)] > 1 {
			sources = append(sources, s)
		}
	}
	return sources
}
