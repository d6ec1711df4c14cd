package publisher

import (
	"io"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/internal/worker/stdio"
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
func Unlogged(f *os.File) io.Writer { return stdio.Unlogged(f) }

// mayLogTwice reports whether a record that the process also prints can reach the log a second time.
func (r *run) mayLogTwice() bool { return r.inherited.underRelay || r.OutputSharesLog }

// warnOfDoubleLogging warns if slog's default logger prints each record into the log a second time. Unlike a logrus hook, a
// slog handler cannot redirect the output of another one.
func (r *run) warnOfDoubleLogging() {
	multi, ok := slog.Default().Handler().(*slog.MultiHandler)
	if !ok {
		return
	}
	for _, f := range stdio.LoggedStreamsOf(multi) {
		r.cfg.Diagnostics.Warn("records are logged twice, since a slog handler prints them and the output is logged too: "+
			"wrap that handler's stream in publisher.Unlogged", "stream", f.Name())
	}
}
