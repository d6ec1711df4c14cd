package layout

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/statefile"
)

// An Output is a handler that writes files in a log directory, or did at an earlier start.
type Output struct {
	Path      string `json:"path"` // relative to the directory, slash-separated; may have placeholders
	JSON      bool   `json:"json,omitempty"`
	Filter    string `json:"filter,omitempty"`    // as in a handler URL, such as level=warn; empty if it receives every record
	Main      bool   `json:"main,omitempty"`      // the JSON file that receives the most records, from all workers and loggers
	Retention bool   `json:"retention,omitempty"` // it deletes old files, or once did

	// WriteOutputs sets these.
	Former  bool `json:"former,omitempty"`  // it was not configured at the last start
	Changed bool `json:"changed,omitempty"` // an earlier start lacked it, or had a different filter or format
}

// Placeholder matches a part of a handler's path that each record fills in.
var Placeholder = lazyregexp.New(`\{(logger|app|worker)\}`)

// Lacks describes the records that are not in the output's files. It returns "" if the output received all records.
func (o Output) Lacks() string {
	switch {
	case o.Former:
		return o.Path + " is no longer written: the handlers have changed"
	case o.Filter != "":
		return fmt.Sprintf("%s holds only the records that pass %s", o.Path, o.Filter)
	case o.Changed:
		return o.Path + " lacks records from earlier starts with other handlers"
	}
	return ""
}

// Matches reports whether a file name, relative to the directory, matches the output's path.
func (o Output) Matches(name string) bool {
	return slices.EqualFunc(strings.Split(o.Path, "/"), strings.Split(name, "/"), matchName)
}

func matchName(pattern, name string) bool {
	at := Placeholder.FindStringIndex(pattern)
	if at == nil {
		return pattern == name
	}
	name, hasPrefix := strings.CutPrefix(name, pattern[:at[0]])
	name, hasSuffix := strings.CutSuffix(name, pattern[at[1]:])
	if !hasPrefix || !hasSuffix || name == "" {
		return false
	}
	return name[0] != '.' && !slices.ContainsFunc([]byte(name), func(c byte) bool { return c != '%' && !allowed(c) })
}

// Logs returns the names, relative to dir, of the output's logs that have a file.
func (o Output) Logs(dir string) []string {
	found := []string{"."}
	parts := strings.Split(o.Path, "/")
	for i, pattern := range parts {
		var next []string
		for _, above := range found {
			entries, _ := os.ReadDir(filepath.Join(dir, above)) // a directory that cannot be listed is not ours
			for _, e := range entries {
				name, last := e.Name(), i == len(parts)-1
				if r, ok := ParseRotated(name); ok && last && name != pattern {
					name = r.Base
				}
				if matchName(pattern, name) && !(last && e.IsDir()) {
					next = append(next, path.Join(above, name))
				}
			}
		}
		slices.Sort(next)
		found = slices.Compact(next)
	}
	return found
}

const outputsVersion = 1

type outputsFile struct {
	Version int      `json:"version"`
	Outputs []Output `json:"outputs"`
}

// ReadOutputs returns the list that WriteOutputs saved, current outputs first. ok is false if there is no readable list, as
// in the directory of an older collector, or for a user who may read only the log files.
func ReadOutputs(dir string) (outputs []Output, ok bool) {
	var f outputsFile
	if _, err := statefile.Load(State(dir, outputsName), outputsVersion, &f); err != nil || f.Version != outputsVersion {
		return nil, false
	}
	return slices.DeleteFunc(f.Outputs, func(o Output) bool { return !filepath.IsLocal(o.Path) }), true
}

// WriteOutputs saves the list of file handlers at a start, before they write anything. Only the holder of the directory's
// lock may call it.
func WriteOutputs(dir string, outputs []Output) error {
	statefile.RemoveStaleTemps(State(dir))
	outputs = slices.Clone(outputs)
	before, hasList := ReadOutputs(dir)
	if !hasList {
		before = guessOutputs(dir, outputs)
	}
	startedBefore := hasList || len(before) > 0
	main := ""
	for i := range outputs {
		o := &outputs[i]
		o.Changed = o.Changed || startedBefore && !slices.ContainsFunc(before, func(b Output) bool {
			same := b.Path == o.Path && b.Filter == o.Filter && b.JSON == o.JSON
			return same && !b.Former && !b.Changed
		})
		o.Retention = o.Retention || slices.ContainsFunc(before, func(b Output) bool { return b.Path == o.Path && b.Retention })
		if o.Main && o.Path != DefaultLog {
			main = o.Path
		}
	}
	for _, b := range before {
		if !slices.ContainsFunc(outputs, func(o Output) bool { return o.Path == b.Path }) {
			b.Former, b.Main = true, false
			outputs = append(outputs, b)
		}
	}
	text, err := json.Marshal(outputsFile{outputsVersion, outputs})
	if err == nil {
		err = errors.Join(saveChanged(State(dir, outputsName), append(text, '\n')), saveChanged(State(dir, logName), []byte(main)))
	}
	if err != nil {
		return fmt.Errorf("save the list of handlers: %w", err)
	}
	return nil
}

// guessOutputs is the fallback for a list that was never written. It assumes that the outputs that have written something
// were configured as they are now.
func guessOutputs(dir string, now []Output) []Output {
	all := slices.Clone(now)
	if name := fallbackLog(dir); !slices.ContainsFunc(now, func(o Output) bool { return o.Path == name }) {
		all = append(all, Output{Path: name, JSON: true})
	}
	return slices.DeleteFunc(slices.Clone(all), func(o Output) bool {
		return !slices.ContainsFunc(o.Logs(dir), func(name string) bool {
			if owner, _ := OutputOf(all, name); owner != o {
				return false
			}
			info, err := os.Stat(filepath.Join(dir, name))
			rotated, _ := ListRotated(filepath.Join(dir, name))
			return err == nil && info.Size() > 0 || len(rotated) > 0
		})
	})
}

// Literals returns the length of a handler's path without its placeholders. If two paths match a name, the one with more
// literals is the closer match.
func Literals(path string) int { return len(Placeholder.ReplaceAllString(path, "")) }

// OutputOf returns the output that writes a file. name is relative to the directory.
func OutputOf(outputs []Output, name string) (best Output, ok bool) {
	if name == Rejected {
		return Output{}, false
	}
	for _, o := range outputs {
		if o.Matches(name) && (!ok || Literals(o.Path) > Literals(best.Path)) {
			best, ok = o, true
		}
	}
	return best, ok
}

// saveChanged saves a file only if its content differs, which spares most starts an fsync.
func saveChanged(path string, text []byte) error {
	if old, _ := os.ReadFile(path); bytes.Equal(old, text) {
		return nil
	}
	return statefile.Save(path, text, statefile.ModeShared)
}

// Whole returns the output whose JSON files have received every record of the directory, preferring the main one.
func Whole(outputs []Output) (whole Output, ok bool) {
	for _, o := range outputs {
		hasAll := o.JSON && o.Lacks() == ""
		if hasAll && (!ok || o.Main) {
			whole, ok = o, true
		}
	}
	return whole, ok
}

// Redundant returns a function that reports whether a log can be deleted without losing a record. That requires another log
// that has all records, and whose files neither retention nor logrotate deletes.
func Redundant(dir string, outputs []Output) func(name string) bool {
	whole, ok := Whole(outputs)
	keeps := ok && !whole.Retention && !Placeholder.MatchString(whole.Path)
	if keeps {
		rotated, _ := ListRotated(filepath.Join(dir, whole.Path))
		keeps = !slices.ContainsFunc(rotated, func(f File) bool { return f.Scheme != Own })
	}
	return func(name string) bool {
		own, _ := OutputOf(outputs, name)
		return name == Rejected || keeps && own != whole
	}
}
