package sender

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
)

// CrashPath is the file that takes a run's crash output, beside the buffer file.
func CrashPath(ringPath string) string {
	return strings.TrimSuffix(ringPath, ring.Suffix) + ".crash"
}

// maxCrash bounds what is read of a crash output, in bytes: GOTRACEBACK=all of a
// hundred thousand goroutines goes beyond any record.
const maxCrash = 8 << 20

// maxCrashRecord is the length of the record that it becomes: what a publisher takes by default.
const maxCrashRecord = 256 << 10

// readCrash returns what a dead process left, empty if nothing.
func readCrash(path string) (text string, at time.Time, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", time.Time{}, nil
	}
	if err != nil {
		return "", time.Time{}, fmt.Errorf("open crash output: %w", err)
	}
	defer func() { _ = f.Close() }()
	st, err := f.Stat()
	if err != nil {
		return "", time.Time{}, fmt.Errorf("read crash output: %w", err)
	}
	b, err := io.ReadAll(io.LimitReader(f, maxCrash))
	if err != nil {
		return "", time.Time{}, fmt.Errorf("read crash output: %w", err)
	}
	return string(b), st.ModTime(), nil
}

// startCrash begins the record that a crash output becomes: a line of it is the
// message, the whole text the stack.
func startCrash(line *encode.Line, text string, at time.Time, pid int) {
	line.Start(at, record.Fatal, wire.OwnLogger, crashMessage(text))
	line.Int("pid", int64(pid))
	line.Stack(text)
}

// crashMessage says why the process ended: the first line, "panic: ...". What the
// runtime itself finds it says on standard error only, "fatal error: concurrent
// map writes", before it turns to the crash output, which begins with a stack
// (runtime.fatal and runtime.throw, Go 1.26). Then the stack has to tell: the
// cause, where a function of the runtime stands for one cause only, and the first
// function that is not the runtime's.
func crashMessage(text string) string {
	text = strings.TrimLeft(text, "\n")
	first, rest, _ := strings.Cut(text, "\n")
	state, isGoroutine := strings.CutPrefix(first, "goroutine ")
	if !isGoroutine && first != "runtime stack:" {
		return first
	}
	_, state, _ = strings.Cut(state, "[")
	if isGoroutine && !strings.HasPrefix(state, "running") {
		// Nobody was running: the scheduler itself has found that nobody can.
		return "fatal error: all goroutines are asleep - deadlock!"
	}
	message, thrown := "fatal error", false
	for l := range strings.Lines(rest) {
		end := strings.LastIndexByte(l, '(')
		if end < 0 || l[0] == '\t' {
			continue
		}
		name := l[:end]
		switch {
		case name == "internal/runtime/maps.fatal":
			message = "fatal error: concurrent use of a map"
		case name == "sync.fatal", name == "internal/sync.fatal":
			message = "fatal error: misuse of a lock"
		case thrown && name == "runtime.newstack":
			message = "fatal error: stack overflow"
		case thrown && (name == "runtime.sysMapOS" || name == "runtime.(*mcache).allocLarge" || name == "runtime.(*mcache).refill"):
			message = "fatal error: out of memory"
		case !strings.HasPrefix(name, "runtime.") && !strings.HasPrefix(name, "internal/"):
			return message + " in " + name
		}
		thrown = name == "runtime.throw"
	}
	return message
}

// appendFinalRecords appends what the dead process could not say any more: that it had
// dropped records, and why it died. The buffer is empty. Time and text come from
// the files, so whoever says it says the same.
func appendFinalRecords(r *ring.Ring) (crash string, err error) {
	info := r.Info()
	fields, _ := encode.ParseFields(info.Fields) // the worker has checked them
	if count, _, _ := r.Unreported(); count > 0 {
		if err := r.Report(r.Modified(), func(line *encode.Line) { line.Attrs(fields) }); err != nil {
			return "", fmt.Errorf("report dropped records: %w", err)
		}
	}
	text, at, err := readCrash(CrashPath(r.Path()))
	if err != nil || text == "" {
		return "", err
	}
	line := encode.GetLine()
	defer line.Free()
	if strings.TrimSpace(text) == wire.OutputMissing {
		// A relay writes this when it starts. It died before it could renew its lease once more.
		died := r.Modified().Add(min(time.Since(r.Modified()), ring.CheckEvery))
		line.Start(died, record.Fatal, wire.OwnLogger, wire.OutputMissing)
		line.Int("relay_pid", int64(info.PID))
	} else {
		startCrash(line, text, at, info.PID)
	}
	line.Attrs(fields)
	if _, err := r.Append(line.Finish(min(maxCrashRecord, r.Stats().Capacity/2)), 100); err != nil {
		return "", fmt.Errorf("add crash output: %w", err)
	}
	return crashMessage(text), nil
}
