package output

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxWarnings limits the size of the warnings file, and how many warnings each Python process remembers.
const maxWarnings = 100

// Warn makes the next Python process that logs print a line to its stderr, once per distinct text. It is for a relay that
// has no stderr: holding the program's open would keep its readers waiting after a daemon has closed it.
func (r *Reader) Warn(text string) error {
	r.mu.Lock()
	dir := r.dir
	r.mu.Unlock()
	r.dirMu.Lock()
	defer r.dirMu.Unlock()
	if dir == "" || len(r.warnings) == maxWarnings || slices.Contains(r.warnings, text) {
		return nil
	}
	r.warnings = append(r.warnings, text)
	// A reader may see a partial write. It rereads the file at the next generation.
	if err := os.WriteFile(filepath.Join(dir, "warnings"), []byte(strings.Join(r.warnings, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	return nextGeneration(dir)
}
