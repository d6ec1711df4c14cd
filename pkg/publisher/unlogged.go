package publisher

import (
	"io"
	"log/slog"
	"os"
	"reflect"
	"sync"

	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/task"
)

// Unlogged returns a writer that prints to f without the output being logged. f is os.Stdout or os.Stderr. Use it to
// print a second copy of your records:
//
//	text := slog.NewTextHandler(publisher.Unlogged(os.Stderr), nil)
//	slog.SetDefault(slog.New(slog.NewMultiHandler(text, pub.SlogHandler())))
//
// A master or "logbraid run" logs what its workers print, so a copy on f itself would put each record into the log
// twice. If f is not being logged, Unlogged returns f. On Windows, the copy is logged like any other output.
//
// The copy can appear before other output of the same moment. The console handler of "logbraid run" also shows warnings
// and errors. To see each only once, list the handlers without a console.
//
// If "logbraid run" is on another machine, as under srun, a copy to a pipe or socket is discarded, because it would
// lead back into the log.
//
// The function and the writer are safe for concurrent use.
func Unlogged(f *os.File) io.Writer {
	if f != os.Stdout && f != os.Stderr {
		return f
	}
	open, known := unloggedWriters.Load(f)
	if !known {
		open, _ = unloggedWriters.LoadOrStore(f, sync.OnceValue(func() io.Writer { return openUnlogged(f) }))
	}
	return open.(func() io.Writer)()
}

// relayVariable names the directory of the relay that reads this process's output, possibly through a launcher.
const relayVariable = origin.RelayVariable

// wrapperIsOnOtherMachine reports whether the pipes that environ names are another kernel's. nil is the process's environment.
func wrapperIsOnOtherMachine(environ []string) bool {
	return origin.OfRelay(func(name string) string { return wire.Getenv(environ, name) }) == origin.OtherMachine
}

// announceRunFromEnv lets a wrapper name this run in the record of the process's death. Of several publishers, the
// process's counts, or else the first that was configured from the environment.
func (r *run) announceRunFromEnv(isDefault bool) {
	if r.cfg.underRelay && !r.cfg.isWrapper {
		_ = task.WriteRun(origin.RelayDirFromEnv(), r.id.Run, isDefault) // the death is logged without it too
	}
}

var unloggedWriters sync.Map // *os.File to a function that returns its writer

// unloggedWriterFor returns what Unlogged does if out is a stream that is logged, and nil otherwise.
func unloggedWriterFor(out io.Writer) io.Writer {
	if f, ok := out.(*os.File); ok {
		if w := Unlogged(f); w != out {
			return w
		}
	}
	return nil
}

// warnOfDoubleLogging warns if slog's default logger prints each record into the log a second time. Unlike a logrus hook, a
// slog handler cannot redirect the output of another one.
func (r *run) warnOfDoubleLogging() {
	multi, ok := slog.Default().Handler().(*slog.MultiHandler)
	if !ok {
		return
	}
	for _, f := range []*os.File{os.Stdout, os.Stderr} {
		if containsFile(reflect.ValueOf(multi), f) && unloggedWriterFor(f) != nil {
			r.cfg.Diagnostics.Warn("records are logged twice, since a slog handler prints them and the output is logged too: "+
				"wrap that handler's stream in publisher.Unlogged", "stream", f.Name())
		}
	}
}

// containsFile reports whether f is in v. It looks into the handlers of package slog only, which never change.
func containsFile(v reflect.Value, f *os.File) bool {
	switch v.Kind() {
	case reflect.Pointer:
		return v.Pointer() == reflect.ValueOf(f).Pointer() || v.Type().Elem().PkgPath() == "log/slog" && containsFile(v.Elem(), f)
	case reflect.Interface:
		return containsFile(v.Elem(), f)
	case reflect.Struct:
		for i := range v.NumField() {
			if containsFile(v.Field(i), f) {
				return true
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			if containsFile(v.Index(i), f) {
				return true
			}
		}
	}
	return false
}
