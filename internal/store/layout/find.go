package layout

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/program"
)

var (
	// ErrNoLog is returned by FindMainLog if a directory has no JSON log.
	ErrNoLog = errors.New("no JSON log")
	// ErrSeveralLogs is returned by FindMainLog if the records are spread over several logs. ListLogs lists them.
	ErrSeveralLogs = errors.New("several JSON logs, and none with all records")
)

// A Log is one file that a handler writes, together with its rotated files.
type Log struct {
	Path    string      // the path to pass to List
	Name    string      // relative to the directory, slash-separated
	Handler FileHandler // Handler.DescribeOmissions describes the records that are not in this log
}

func newLog(dir, name string, h FileHandler) Log {
	return Log{filepath.Join(dir, filepath.FromSlash(name)), name, h}
}

// ListLogs returns the JSON and text logs that have a file in a directory, including those of former handlers. Without a list of
// handlers it falls back to the extensions of the files at the top of the directory.
func ListLogs(dir string) ([]Log, error) {
	entries, err := os.ReadDir(dir)
	if filesystem.IgnoreMissing(err) != nil {
		return nil, fmt.Errorf("find the log: %w", err)
	}
	var logs []Log
	handlers, hasList := ReadHandlers(dir)
	if !hasList {
		handlers = []FileHandler{{Path: fallbackLogName(dir), JSON: true, Main: true}}
	}
	for _, h := range handlers {
		for _, name := range h.FindLogNames(dir) {
			if owner, _ := HandlerOf(handlers, name); owner == h {
				logs = append(logs, newLog(dir, name, h))
			}
		}
	}
	if hasList {
		return logs, nil
	}
	seen := map[string]bool{handlers[0].Path: true, RejectedLog: true}
	for _, e := range entries {
		name := e.Name()
		if r, ok := ParseRotated(name); ok {
			name = r.Base
		}
		ext := filepath.Ext(name)
		isLog := ext == ".jsonl" || ext == ".log"
		if isLog && !e.IsDir() && !seen[name] {
			seen[name] = true
			logs = append(logs, newLog(dir, name, FileHandler{Path: name, JSON: ext == ".jsonl"}))
		}
	}
	return logs, nil
}

// fallbackLogName returns the main log of a directory that has no list of handlers.
func fallbackLogName(dir string) string {
	if name, _ := filesystem.ReadFile(StatePath(dir, mainLogNameFile)); filepath.IsLocal(string(name)) {
		return string(name)
	}
	return DefaultLog
}

// FindMainLog returns the log to read in a directory. That is the JSON file that receives the records of all workers and loggers,
// or else app.jsonl if it is still written, or else the only JSON file.
func FindMainLog(dir string) (Log, error) {
	handlers, hasList := ReadHandlers(dir)
	if name := fallbackLogName(dir); !hasList && name != DefaultLog {
		handlers = []FileHandler{{Path: name, JSON: true, Main: true}}
	}
	if i := slices.IndexFunc(handlers, func(h FileHandler) bool { return h.Main }); i >= 0 {
		return newLog(dir, handlers[i].Path, handlers[i]), nil
	}
	logs, err := ListLogs(dir)
	if err != nil {
		return Log{}, err
	}
	logs = slices.DeleteFunc(logs, func(l Log) bool { return !l.Handler.JSON })
	var names []string
	for _, l := range logs {
		if len(logs) == 1 || l.Handler.Path == DefaultLog && !l.Handler.Former {
			return l, nil
		}
		names = append(names, l.Name)
	}
	if len(names) == 0 {
		return Log{}, noLogError(dir)
	}
	if len(names) > 10 {
		names = append(names[:10], "...")
	}
	return Log{}, fmt.Errorf(
		program.RewriteCommands("%s has %w: add the handler json://%[1]s/app.jsonl, or name one to \"logbraid logs\": %[3]s"),
		dir, ErrSeveralLogs, strings.Join(names, ", "))
}

// A NoLogError is [ErrNoLog] for a directory in which [FindMainLog] has found none.
type NoLogError struct {
	Dir    string
	advice string
}

func (e NoLogError) Error() string { return fmt.Sprintf("%v in %s; %s", ErrNoLog, e.Dir, e.advice) }

// Unwrap returns [ErrNoLog].
func (NoLogError) Unwrap() error { return ErrNoLog }

func noLogError(dir string) error {
	if handlers, _ := ReadHandlers("."); slices.ContainsFunc(handlers, func(h FileHandler) bool { return h.Main }) {
		return NoLogError{dir, `the current directory has one, which "--dir ." reads`}
	}
	return NoLogError{dir, "--dir names another directory"}
}
