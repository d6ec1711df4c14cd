package skipinit

import (
	"runtime"
	"unsafe"
)

// An initTask mirrors the runtime's type (runtime/proc.go): the initializers of one package.
type initTask struct {
	state     uint32
	_         uint32  // number of functions
	firstFunc uintptr // code address of the first function
}

// The states of a task.
const (
	pending = iota
	running
	finished
)

// pkg returns the task's import path.
func (t *initTask) pkg() string {
	// FuncForPC may name a function that was inlined at that address, and its Entry does not reveal that. So use the
	// outermost frame.
	var frame runtime.Frame
	for frames, more := runtime.CallersFrames([]uintptr{t.firstFunc + 1, 0}), true; more && frame.Func == nil; {
		frame, more = frames.Next()
	}
	name := frame.Function
	end := len(name)
	for i := end - 1; i >= 0 && name[i] != '/'; i-- {
		if name[i] == '.' {
			end = i
		}
	}
	return name[:end]
}

// moduleData is the runtime's description of the executable (runtime/symtab.go), as words. Go has promised to keep the
// variable (go.dev/issue/67401), but not the order of the fields.
//
//go:linkname moduleData runtime.lastmoduledatap
var moduleData *[96]uintptr

// dataEndMarker is located after the executable's initialized data, so its address is an upper bound for it.
var dataEndMarker byte

// initTasks returns the tasks of all packages, or nil if this version of Go stores them differently. It finds the list by
// content, not by field position: it is the slice that contains this package's task in the running state.
//
//go:nocheckptr
func initTasks() []*initTask {
	code, _, _, _ := runtime.Caller(0)
	inImage := func(p uintptr) bool {
		return p > code && p < uintptr(unsafe.Pointer(&dataEndMarker)) && p%unsafe.Alignof(p) == 0
	}
	for i := range len(moduleData) - 2 {
		data, length, capacity := moduleData[i], moduleData[i+1], moduleData[i+2]
		if !inImage(data) || length != capacity || length > 1<<16 {
			continue
		}
		for n, address := range *(*[]uintptr)(unsafe.Pointer(&moduleData[i])) {
			if !inImage(address) {
				break
			}
			tasks := *(*[]*initTask)(unsafe.Pointer(&moduleData[i]))
			if t := tasks[n]; t.state == running && t.pkg() == modulePrefix+"internal/wrap/relay/skipinit" {
				return tasks
			} else if t.state != finished {
				break
			}
		}
	}
	return nil
}
