package output

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxWarnings bounds the file, and what each Python process remembers of it.
const maxWarnings = 100

// Warn has the next Python process that logs show a line on its stderr, once for each text. It is for a relay that has
// no stderr: holding the program's would keep its readers waiting after a daemon has closed it.
func (r *Reader) Warn(text string) error {
	r.mu.Lock()
	dir := r.dir
	r.mu.Unlock()
	r.telling.Lock()
	defer r.telling.Unlock()
	if dir == "" || len(r.warnings) == maxWarnings || slices.Contains(r.warnings, text) {
		return nil
	}
	r.warnings = append(r.warnings, text)
	// A reader may see a part of this, and reads it again at the next generation.
	if err := os.WriteFile(filepath.Join(dir, "warnings"), []byte(strings.Join(r.warnings, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	return nextGeneration(dir)
}
