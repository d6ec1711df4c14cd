//go:build unix

package harness

import (
	"encoding/json"
	"os"
	"testing"
)

// A TraceSpec selects which system calls of a traced role are counted, and the fault to inject into one of them.
//
// strace cannot do this. Its when=N counts per thread, and goroutines move between threads, so it cannot address "the fifth
// write of the process". Here all threads share one counter. A trace with At 0 lists the calls, and later traces target them one
// by one.
type TraceSpec struct {
	Dirs   []string // directories; a call counts when it concerns a file in or below one of them
	Calls  []string // names of system calls; empty: WriteSyscalls
	At     int      // number of the call that gets the fault, from 1; 0: only count
	Fault  Fault
	Errno  int    // for Fail
	Delay  int    // for Delay, in milliseconds
	Always bool   // inject the fault into every later call too
	Report string // file for the calls that were counted, one JSON object on each line; "" for none
}

// A Fault is what is injected into a system call.
type Fault string

const (
	KillBefore Fault = "kill before" // SIGKILL before the call executes
	KillAfter  Fault = "kill after"  // SIGKILL after the call executes, before it returns
	Fail       Fault = "fail"        // the call is skipped and returns Errno
	ShortWrite Fault = "short"       // a write writes only half of its bytes
	Delay      Fault = "delay"       // the call is delayed
)

// WriteSyscalls lists the system calls that modify the disk. openat counts only if it opens for writing or creates a file.
var WriteSyscalls = []string{"write", "pwrite64", "writev", "pwritev", "fsync", "fdatasync", "sync_file_range", "ftruncate", "fallocate",
	"openat", "rename", "renameat", "renameat2", "link", "linkat", "symlinkat", "unlink", "unlinkat", "mkdir", "mkdirat", "copy_file_range", "sendfile", "splice"}

// A TracedCall is one system call that was counted.
type TracedCall struct {
	N    int
	Name string
	Path string
	Size int64 // bytes, of a write
}

// Traced runs a role under the tracer, which forwards its input, output and exit status. Killing the tracer kills the role.
func Traced(spec TraceSpec) Option {
	return func(c *Command) {
		inner, err := json.Marshal(c.Spec)
		if err != nil {
			inner = []byte("null")
		}
		c.Spec = traceJob{Trace: spec, Role: c.Role, Spec: inner}
		c.Role = "trace"
	}
}

type traceJob struct {
	Trace TraceSpec
	Role  string
	Spec  json.RawMessage
}

// ReadTrace reads the file named by TraceSpec.Report.
func ReadTrace(t testing.TB, path string) []TracedCall {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatalf("read trace: %v", err)
	}
	defer file.Close()
	var calls []TracedCall
	for d := json.NewDecoder(file); d.More(); {
		var c TracedCall
		if err := d.Decode(&c); err != nil {
			t.Fatalf("read trace: %v", err)
		}
		calls = append(calls, c)
	}
	return calls
}
