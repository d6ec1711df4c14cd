package ending

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A process with the Python module keeps its state in two files of a StateDir (python/logbraid/_state.py):
//
//	PID.stack     empty until faulthandler reports a crash
//	PID.context   slots of slotSize bytes, one for each open block of logbraid.context
//
// A slot in use is the line "+ID OUTER FIELDS": the block's number, that of the block around it or 0, and a JSON object.
// The process writes the + last, so a kill leaves no half of a slot.
const (
	stackSuffix, contextSuffix = ".stack", ".context"

	slotSize    = 1024
	maxFileSize = 64 * slotSize
)

// A StateDir is the directory of those files. Its presence tells the module that the relay logs deaths.
type StateDir string

// StateDirIn returns the StateDir in a relay's directory. Without one it holds nothing.
func StateDirIn(relayDir string) StateDir {
	if relayDir == "" {
		return ""
	}
	return StateDir(filepath.Join(relayDir, "processes"))
}

// A State is what a Python process was doing when it ended.
type State struct {
	Contexts []json.RawMessage `json:"contexts,omitempty"` // the fields of the innermost open blocks, oldest first
	Stack    string            `json:"stack,omitempty"`    // faulthandler's report
}

// Take returns the state of a process that has ended, and removes its files. It returns nil if they hold nothing.
func (d StateDir) Take(pid int) *State {
	s := &State{Contexts: innermost(d.read(pid, contextSuffix)), Stack: lastCrash(d.read(pid, stackSuffix))}
	if d != "" {
		_, _ = os.Remove(d.path(pid, contextSuffix)), os.Remove(d.path(pid, stackSuffix)) // or they go with the directory
	}
	if s.Stack == "" && len(s.Contexts) == 0 {
		return nil
	}
	return s
}

// Has reports whether a process has files that were not taken yet.
func (d StateDir) Has(pid int) bool {
	_, err := os.Stat(d.path(pid, stackSuffix))
	return err == nil
}

// Crashed returns the processes whose files were not taken, although they report a fatal signal.
func (d StateDir) Crashed() (pids []int) {
	files, _ := os.ReadDir(string(d))
	for _, f := range files {
		pid, err := strconv.Atoi(strings.TrimSuffix(f.Name(), stackSuffix))
		if err == nil && crashSignal(lastCrash(d.read(pid, stackSuffix))) != "" {
			pids = append(pids, pid)
		}
	}
	return pids
}

func (d StateDir) path(pid int, suffix string) string {
	return filepath.Join(string(d), strconv.Itoa(pid)+suffix)
}

// read returns the end of a file, or nothing if it cannot be read.
func (d StateDir) read(pid int, suffix string) []byte {
	if d == "" {
		return nil
	}
	f, err := filesystem.OpenFile(d.path(pid, suffix), os.O_RDONLY, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	_, _ = f.Seek(-maxFileSize, io.SeekEnd) // fails for a shorter one
	data, _ := io.ReadAll(io.LimitReader(f, maxFileSize))
	return data
}

// innermost returns the different fields of the blocks that have no open block inside them.
func innermost(slots []byte) (contexts []json.RawMessage) {
	type block struct {
		id     int
		fields []byte
	}
	var blocks []block
	enclosing := map[int]bool{}
	for slot := range slices.Chunk(slots, slotSize) {
		line, _, _ := bytes.Cut(slot, []byte("\n"))
		var id, outer int
		if _, err := fmt.Sscanf(string(line), "+%d %d {", &id, &outer); err != nil {
			continue
		}
		if fields := line[bytes.IndexByte(line, '{'):]; json.Valid(fields) {
			blocks, enclosing[outer] = append(blocks, block{id, fields}), true
		}
	}
	slices.SortFunc(blocks, func(a, b block) int { return a.id - b.id })
	for _, b := range blocks {
		if !enclosing[b.id] && !slices.ContainsFunc(contexts, func(c json.RawMessage) bool { return bytes.Equal(c, b.fields) }) {
			contexts = append(contexts, b.fields)
		}
	}
	return contexts
}

const (
	fatalError       = "Fatal Python error: "
	windowsException = "Windows fatal exception: "
)

// lastCrash returns the last report in faulthandler's output. On Windows it also reports exceptions that get handled.
func lastCrash(output []byte) string {
	text := strings.ToValidUTF8(strings.ReplaceAll(string(output), "\r\n", "\n"), "")
	text = text[max(0, strings.LastIndex(text, fatalError), strings.LastIndex(text, windowsException)):]
	text, _, _ = strings.Cut(text, "\nExtension modules: ")
	return strings.TrimSpace(text)
}

// crashSignal returns the signal that a report of faulthandler names, or "".
func crashSignal(stack string) string {
	first, _, _ := strings.Cut(stack, "\n")
	switch strings.TrimPrefix(first, fatalError) {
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

// Unobserved is the end of a process that no parent has reported. Only a crash tells its signal. s may be nil.
func Unobserved(s *State) *End {
	e := &End{Status: -1, State: s}
	if s != nil {
		e.Signal = crashSignal(s.Stack)
	}
	return e
}

// Explain adds the state of a Python process to its end, if that is a failure. e and s may be nil.
func (e *End) Explain(s *State) {
	if e == nil || s == nil || e.Success() {
		return
	}
	const firstException = 0x80000000 // of the NTSTATUS values with which Windows ends a process
	if strings.HasPrefix(s.Stack, windowsException) && uint32(e.Status) < firstException {
		s.Stack = ""
	}
	e.State = s
}

// ownKeys are those of the records of endings, which a context's fields do not displace.
var ownKeys = []string{"pid", "signal", "oom_kills", "exit_status", "exit_code", "state", "command", "contexts", "dead_run",
	"last_seq", "recovered", "duration_ms", "error", "stack"}

// Attrs are the fields that all contexts share, then contexts and stack. s may be nil.
func (s *State) Attrs() (attrs []slog.Attr) {
	if s == nil {
		return nil
	}
	if len(s.Contexts) > 0 {
		counts := map[[2]string]int{}
		for _, fields := range s.Contexts {
			jsonline.ScanObject(fields, func(key, value []byte) {
				name := string(jsonline.Unescape(key))
				field := [2]string{name, string(value)}
				counts[field]++
				if slices.Contains(ownKeys, name) {
					name = "fields." + name
				}
				if counts[field] == len(s.Contexts) {
					attrs = append(attrs, slog.Any(name, json.RawMessage(value)))
				}
			})
		}
		list, _ := json.Marshal(s.Contexts) // each is valid
		attrs = append(attrs, slog.Any("contexts", json.RawMessage(list)))
	}
	if s.Stack != "" {
		attrs = append(attrs, slog.String("stack", s.Stack))
	}
	return attrs
}
