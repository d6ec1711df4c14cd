package output

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
)

// Two messages of the Python module travel as records do, which begin with {"time":
//
//	{"exit":{"pid":7,"code":-11,"expected":false}}   it has reaped a child of multiprocessing; see Exit
//	{"fields":{"trial":17}}                          fields for what it prints to this stream from now on
const exitMessage, fieldsMessage = `{"exit":`, `{"fields":`

// An Exit is what a Python process knows of the end of its child.
type Exit struct {
	PID      int
	Code     int64 // Python's exitcode: a signal is negative
	Expected bool  // the parent has ended it, or the child has logged why it ends
	Raised   bool  // what it has logged is an exception, and no Ctrl-C
	Parent   int   `json:"-"`
}

// Children follows the processes that use the Python module. It is for concurrent use.
type Children interface {
	// Connected is called before a process gets a pipe of its own.
	Connected(pid int)
	// Disconnected is called when such a pipe has ended. The process may live on.
	Disconnected(pid int)
	// Crashed is called with the stack trace of a fatal record that any process has printed.
	Crashed(trace string)
	// Exited returns the record of a child's end, or nil if it needs none.
	Exited(Exit) *encode.Line
}

// FollowChildren has the Reader log the ends of children. Call it before ServePython.
func (r *Reader) FollowChildren(c Children) { r.children.Store(&c) }

// An ExitRecord is a record that waits for the last output of its process.
type ExitRecord struct {
	PID  int
	Line *encode.Line
}

// LogEndings reads the reports that parents have sent so far, and then publishes what collect returns. It does not wait.
// collect is called in the reading goroutine, unless the Reader is closed first.
func (r *Reader) LogEndings(collect func() []ExitRecord) {
	r.do(func() {
		r.catchUp(r.open())
		r.deaths = append(r.deaths, collect()...)
	})
}

// Done is closed when the Reader has stopped reading.
func (r *Reader) Done() <-chan struct{} { return r.done }

// noteCrash passes on the stack trace of a parsed record, if that is fatal.
func (r *Reader) noteCrash(l *encode.Line) {
	if l.Level() < record.Fatal {
		return
	}
	if children := r.children.Load(); children != nil {
		(*children).Crashed(l.StackText())
	}
}

// takeMessage reports whether raw is a message, and not a record.
func (src *source) takeMessage(raw []byte) bool {
	if !bytes.HasPrefix(raw, []byte(exitMessage)) && !bytes.HasPrefix(raw, []byte(fieldsMessage)) {
		return false
	}
	var message struct {
		Exit   *Exit
		Fields json.RawMessage
	}
	children := src.reader.children.Load()
	switch {
	case json.Unmarshal(raw, &message) != nil:
		return false
	case message.Exit == nil:
		src.SetFields(message.Fields)
	case children != nil:
		message.Exit.Parent = src.pid
		if line := (*children).Exited(*message.Exit); line != nil {
			src.reader.deaths = append(src.reader.deaths, ExitRecord{message.Exit.PID, line})
		}
	}
	return true
}

// logDeaths publishes each waiting death behind what its process has written. It reads, so it runs between two reads.
func (r *Reader) logDeaths() {
	for len(r.deaths) > 0 {
		d := r.deaths[0]
		r.deaths = r.deaths[1:]
		r.catchUp(slices.DeleteFunc(r.open(), func(s *stream) bool { return s.pid != d.PID }))
		for src := range r.waiting {
			if src.pid == d.PID {
				src.Expire()
			}
		}
		r.merger.Put(d.Line, func(l *encode.Line) { r.intake.Emit(l, nil) })
	}
}
