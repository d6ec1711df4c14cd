package output

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/pkg/record"
)

// RelayVariable names the directory of [Reader.ServePython] to the hook and the module.
const RelayVariable = "_LOGBRAID_RELAY"

// ServePython puts the socket and the levels for Python processes into an empty directory, which belongs in
// RelayVariable.
func (r *Reader) ServePython(dir string) (err error) {
	if r.socket, err = r.listen(filepath.Join(dir, "socket")); err != nil {
		return fmt.Errorf("listen for Python processes: %w", err)
	}
	r.mu.Lock()
	r.dir = dir
	r.mu.Unlock()
	r.intake.WatchLevels(r.levelsChanged)
	return nil
}

// filterOnly is the answer to "collector level" for a program that cannot be told.
const filterOnly = "cannot change what the program prints, only filter it"

func (r *Reader) levelsChanged(levels map[string]record.Level) (note string) {
	r.mu.Lock()
	dir := r.dir
	r.mu.Unlock()
	if dir != "" {
		r.telling.Lock()
		defer r.telling.Unlock()
		if err := writeLevels(dir, levels); err != nil {
			return filterOnly + ": " + err.Error()
		}
	}
	if !r.module.Load() {
		return filterOnly
	}
	return ""
}

// writeLevels hands levels to python/logbraid/_levels.py, as Python's numbers.
func writeLevels(dir string, levels map[string]record.Level) error {
	numbers := map[string]int{}
	for name, level := range levels {
		numbers[name] = max(1, 10*int(level-record.Trace))
	}
	text, _ := json.Marshal(numbers)
	path := filepath.Join(dir, "levels")
	if err := os.WriteFile(path+".new", text, 0o644); err != nil {
		return err
	}
	// Whatever the umask, a process that has changed its user can read both files.
	if err := errors.Join(os.Chmod(path+".new", 0o644), os.Rename(path+".new", path)); err != nil {
		return err
	}
	return nextGeneration(dir)
}

// nextGeneration makes Python processes read the files of dir again.
func nextGeneration(dir string) error {
	// In place, never truncated: Python has it mapped.
	f, err := os.OpenFile(filepath.Join(dir, "generation"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	generation := []byte{0}
	_, _ = f.ReadAt(generation, 0) // empty at first
	generation[0]++
	_, err = f.WriteAt(generation, 0)
	return errors.Join(err, f.Chmod(0o644), f.Close())
}
