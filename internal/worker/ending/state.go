package ending

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/task"
)

// A process keeps its state in files of a StateDir:
//
//	PID.stack     only with the Python module: empty until faulthandler reports a crash
//	PID.context   its tasks, or a link to them; see package task
//	PID.run       only with a Go publisher: the ID of its run
const (
	stackSuffix, tasksSuffix = ".stack", task.Suffix

	maxReadSize = 64 << 10
)

var stateSuffixes = []string{stackSuffix, tasksSuffix, task.RunSuffix}

// A StateDir is the directory of those files. If it exists, the Python module assumes that the relay logs deaths.
type StateDir string

// StateDirIn returns the StateDir in a relay's directory. If relayDir is "", the result is a StateDir without files.
func StateDirIn(relayDir string) StateDir {
	if relayDir == "" {
		return ""
	}
	return StateDir(task.DirIn(relayDir))
}

// A State is what a process was doing when it ended.
type State struct {
	Contexts []json.RawMessage `json:"contexts,omitempty"` // the distinct fields of Tasks
	Stack    string            `json:"stack,omitempty"`    // faulthandler's report

	Tasks   []task.Task `json:"tasks,omitempty"`   // the innermost open tasks, oldest first
	More    int         `json:"more,omitempty"`    // the number of open tasks whose fields are unknown
	Unwound []task.Task `json:"unwound,omitempty"` // tasks unwound by Go panics, which may have been recovered

	// If Panicked is set, Tasks holds the task whose panic ended the process, and Bystanders the open ones. See panic.go.
	Panicked   bool        `json:"panicked,omitempty"`
	Bystanders []task.Task `json:"bystanders,omitempty"`
}

// StateOf returns the state of a process with these tasks and this faulthandler report, or nil if both are empty.
func StateOf(table task.Table, stack string) *State {
	if stack == "" && len(table.Open)+len(table.Unwound)+table.OverflowCount == 0 {
		return nil
	}
	s := &State{Stack: stack, More: table.OverflowCount, Unwound: table.Unwound}
	s.setTasks(table.Innermost())
	s.BlameTask(table.FatalID)
	return s
}

// maxJoinedFieldsSize limits the fields of the tasks of several processes, in bytes, to about those of one full table.
const maxJoinedFieldsSize = 64 << 10

// JoinedStateOf returns the open tasks of several processes that ended together. The newest may only be counted.
func JoinedStateOf(tables []task.Table) *State {
	s := &State{}
	var tasks []task.Task
	for _, table := range tables {
		tasks = append(tasks, table.Innermost()...)
		s.More += table.OverflowCount
	}
	slices.SortStableFunc(tasks, func(a, b task.Task) int { return a.Start.Compare(b.Start) })
	size := 0
	for i, t := range tasks {
		size += len(t.Fields)
		if size > maxJoinedFieldsSize {
			s.More += len(tasks) - i
			tasks = tasks[:i]
			break
		}
	}
	s.setTasks(tasks)
	return s
}

func (s *State) setTasks(tasks []task.Task) {
	s.Tasks = tasks
	s.Contexts = nil
	for _, t := range tasks {
		if !slices.ContainsFunc(s.Contexts, func(c json.RawMessage) bool { return bytes.Equal(c, t.Fields) }) {
			s.Contexts = append(s.Contexts, t.Fields)
		}
	}
}

// Take returns the state of a process that has ended, and removes its files. It returns nil if they are empty or missing.
func (d StateDir) Take(pid int) *State {
	s := d.Peek(pid)
	if d != "" {
		task.RemoveLinked(d.path(pid, tasksSuffix))
		for _, suffix := range stateSuffixes {
			_ = os.Remove(d.path(pid, suffix)) // on error, it is removed with the directory
		}
	}
	return s
}

// Peek is [StateDir.Take] without removing the files.
func (d StateDir) Peek(pid int) *State {
	return StateOf(d.ReadTasks(pid), lastCrash(d.readTail(pid, stackSuffix)))
}

// ReadTasks returns the tasks of a process, which may be running.
func (d StateDir) ReadTasks(pid int) task.Table {
	if d == "" {
		return task.Table{}
	}
	return task.Read(d.path(pid, tasksSuffix))
}

// HasTasksNextTo reports whether a process keeps its tasks next to that buffer file.
func (d StateDir) HasTasksNextTo(buffer string, pid int) bool {
	return task.IsLinked(d.path(pid, tasksSuffix), buffer)
}

// ReadRun returns the run of a process's own publisher, or "" if it has none.
func (d StateDir) ReadRun(pid int) string { return string(d.readTail(pid, task.RunSuffix)) }

// PIDs returns the processes that have files, in ascending order. Some may have ended.
func (d StateDir) PIDs() (pids []int) {
	files, _ := os.ReadDir(string(d))
	for _, f := range files {
		suffix := filepath.Ext(f.Name())
		pid, err := strconv.Atoi(strings.TrimSuffix(f.Name(), suffix))
		if err == nil && slices.Contains(stateSuffixes, suffix) {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return slices.Compact(pids)
}

// HasStackFile reports whether a process has a stack file that has not been taken yet. Only the Python module creates one.
func (d StateDir) HasStackFile(pid int) bool {
	_, err := os.Stat(d.path(pid, stackSuffix))
	return err == nil
}

// CrashedPIDs returns the processes whose files report a fatal signal and have not been taken.
func (d StateDir) CrashedPIDs() []int {
	return slices.DeleteFunc(d.PIDs(), func(pid int) bool { return crashSignal(lastCrash(d.readTail(pid, stackSuffix))) == "" })
}

func (d StateDir) path(pid int, suffix string) string {
	return filepath.Join(string(d), strconv.Itoa(pid)+suffix)
}

// readTail returns the last maxReadSize bytes of a file, or nil if it cannot be opened.
func (d StateDir) readTail(pid int, suffix string) []byte {
	if d == "" {
		return nil
	}
	f, err := filesystem.OpenFile(d.path(pid, suffix), os.O_RDONLY, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	_, _ = f.Seek(-maxReadSize, io.SeekEnd) // fails for a shorter file
	data, _ := io.ReadAll(io.LimitReader(f, maxReadSize))
	return data
}

const (
	fatalErrorPrefix   = "Fatal Python error: "
	winExceptionPrefix = "Windows fatal exception: "
)

// lastCrash returns the last report in faulthandler's output. On Windows, faulthandler also reports handled exceptions.
func lastCrash(output []byte) string {
	text := strings.ToValidUTF8(strings.ReplaceAll(string(output), "\r\n", "\n"), "")
	text = text[max(0, strings.LastIndex(text, fatalErrorPrefix), strings.LastIndex(text, winExceptionPrefix)):]
	text, _, _ = strings.Cut(text, "\nExtension modules: ")
	return strings.TrimSpace(text)
}

// crashSignal returns the signal named in a faulthandler report, or "".
func crashSignal(stack string) string {
	first, _, _ := strings.Cut(stack, "\n")
	switch strings.TrimPrefix(first, fatalErrorPrefix) {
	case "Segmentation fault":
		return "SIGSEGV"
	case "Aborted":
		return "SIGABRT"
	case "Bus error":
		return "SIGBUS"
	case "Illegal instruction":
		return "SIGILL"
	case "Floating point exception", "Floating-point exception":
		return "SIGFPE"
	}
	return ""
}

// Unobserved returns the ending of a process that no parent has reported. The signal is known only from a crash report. s
// may be nil.
func Unobserved(s *State) *ProcessEnd {
	e := &ProcessEnd{Status: -1, State: s, unobserved: true}
	if s != nil {
		e.Signal = crashSignal(s.Stack)
	}
	return e
}

// AttachState attaches a process's state to its ending, if that is a failure. e and s may be nil.
func (e *ProcessEnd) AttachState(s *State) {
	if e == nil || s == nil {
		return
	}
	if !e.MayBePanic() {
		s.undoBlame()
	}
	if e.Success() {
		return
	}
	const firstException = 0x80000000 // the lowest NTSTATUS with which Windows ends a process after an exception
	if strings.HasPrefix(s.Stack, winExceptionPrefix) && uint32(e.Status) < firstException {
		s.Stack = ""
	}
	e.State = s
}

// Attrs returns the fields that all tasks are known to share, then contexts, the number of further tasks, and stack. s may
// be nil.
func (s *State) Attrs() (attrs []slog.Attr) {
	if s == nil {
		return nil
	}
	partial := s.More > 0 && !s.Panicked
	if len(s.Contexts) > 0 {
		counts := map[[2]string]int{}
		for _, fields := range s.Contexts {
			jsonline.ScanObject(fields, func(key, value []byte) {
				name := string(jsonline.Unescape(key))
				field := [2]string{name, string(value)}
				counts[field]++
				if counts[field] == len(s.Contexts) && !partial {
					attrs = append(attrs, slog.Any(task.RecordKey(name), json.RawMessage(value)))
				}
			})
		}
		list, _ := json.Marshal(s.Contexts) // each is valid
		attrs = append(attrs, slog.Any("contexts", json.RawMessage(list)))
	}
	if partial {
		attrs = append(attrs, slog.Int(task.OverflowKey, s.More))
	}
	if s.Stack != "" {
		attrs = append(attrs, slog.String("stack", s.Stack))
	}
	return attrs
}
