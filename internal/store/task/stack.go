package task

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// A Ref identifies a task in a stack trace: the pid, then the ID.
//
// A deferred function cannot know whether a panic will be recovered. Only the stack trace that the runtime prints for a
// fatal panic shows that, and it includes the arguments of each call. An array is passed on the stack, so it is printed
// exactly.
type Ref [2]uint64

// PID returns the process of the task.
func (r Ref) PID() int { return int(r[0]) }

// ID returns the ID of the task.
func (r Ref) ID() uint64 { return r[1] }

// Call calls f so that ref appears in the stack trace.
//
//go:noinline
func Call(ref Ref, ctx context.Context, f func(context.Context) error) error { return f(ctx) }

// RefFromStack returns the innermost task of the first goroutine in a stack trace, or the zero Ref.
func RefFromStack(trace string) (ref Ref) {
	_, trace, _ = strings.Cut(trace, " [running")
	trace, _, _ = strings.Cut(trace, "\ngoroutine ")
	_, args, _ := strings.Cut(trace, "/internal/store/task.Call(")
	if _, err := fmt.Sscanf(args, "{0x%x, 0x%x}", &ref[0], &ref[1]); err != nil {
		return Ref{}
	}
	return ref
}

// MarkFatal records in a process's file that the panic that unwound task id is fatal.
func MarkFatal(path string, id uint64) {
	f, err := filesystem.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer f.Close()
	slot := make([]byte, slotSize)
	for at := int64(0); at < fileSize; at += slotSize {
		if _, err := io.ReadFull(f, slot); err != nil {
			return
		}
		if t, _ := parseSlot(slot); t.ID == id && slot[0] == stateUnwound {
			_, _ = f.WriteAt([]byte{stateFatal}, at) // on an error, the death is logged without the task
			return
		}
	}
}
