package output

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/python"
)

// RelayVariable names the directory of [Reader.ServePython] to the hook and the module.
const RelayVariable = "_LOGBRAID_RELAY"

// ServePython puts into an empty directory what Python processes need: the module, the start-up hook, the socket and
// the levels. The directory belongs at the head of the command's PYTHONPATH, and into RelayVariable.
func (r *Reader) ServePython(dir string) (err error) {
	if err := writeSources(dir, !r.options.NoPythonHook); err != nil {
		return fmt.Errorf("write Python module: %w", err)
	}
	if r.socket, err = r.listen(filepath.Join(dir, "socket")); err != nil {
		return fmt.Errorf("listen for Python processes: %w", err)
	}
	r.mu.Lock()
	r.dir = dir
	r.mu.Unlock()
	r.intake.WatchLevels(r.levelsChanged)
	return nil
}

func writeSources(dir string, hook bool) error {
	sources := map[string]string{}
	if hook {
		sources["sitecustomize.py"] = "hook/sitecustomize.py"
		sources["usercustomize.py"] = "hook/sitecustomize.py"
		sources["_logbraid_relay.py"] = "logbraid/_relay.py"
		sources["_logbraid_calls.py"] = "hook/calls.py"
	}
	module, _ := fs.Glob(python.Files, "logbraid/*")
	for _, name := range module {
		sources[name] = name
	}
	if err := os.Mkdir(filepath.Join(dir, "logbraid"), 0o755); err != nil {
		return err
	}
	for name, source := range sources {
		text, err := python.Files.ReadFile(source)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), text, 0o644)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// filterOnly is the answer to "collector level" for a program that cannot be told.
const filterOnly = "cannot change what the program prints, only filter it"

func (r *Reader) levelsChanged(levels map[string]record.Level) (note string) {
	r.mu.Lock()
	dir := r.dir
	r.mu.Unlock()
	if dir != "" {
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
	if err := os.Rename(path+".new", path); err != nil {
		return err
	}
	// In place, never truncated: Python has it mapped.
	f, err := os.OpenFile(filepath.Join(dir, "generation"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	generation := []byte{0}
	_, _ = f.ReadAt(generation, 0) // empty at first
	generation[0]++
	_, err = f.WriteAt(generation, 0)
	return errors.Join(err, f.Close())
}
