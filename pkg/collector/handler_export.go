package collector

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	kinds "github.com/logbraid/logbraid/internal/config/handler"
	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/handler/otlp"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
)

// sinkFactories has the protocol of each kind of handler that names a server.
var sinkFactories = map[string]func(export.Endpoint) export.Sink{
	kinds.OTLP: otlp.NewSink,
}

// exportHandler sends records to another system. It takes none from the writer: it learns of commits, and reads the log's JSON file.
type exportHandler struct {
	logFile *logdir.File
	*export.Exporter
}

func newExportHandler(h handlerurl.Spec, log *fileHandler, p *resolvedConfig, reporter *reporter) *exportHandler {
	shared := slices.ContainsFunc(p.handlers, func(o handlerurl.Spec) bool {
		return exportStateFile(o) == exportStateFile(h) && destinationID(o) != destinationID(h)
	})
	return &exportHandler{log.fixedFile, export.Start(export.Config{
		Sink:     sinkFactories[h.Kind](export.Endpoint{URL: h.Destination, Header: h.Header}),
		Protocol: strings.ToUpper(h.Kind), Address: h.Destination, Filter: h.Filter, Since: h.Since, Dir: p.dir, File: log.path,
		StatePath: layout.StatePath(p.dir, exportStateFile(h)), ID: destinationID(h), AddressIsShared: shared,
		ReportLoss: reporter.reportError, Diagnostics: reporter.log,
	}, log.fixedFile.CommittedCursor())}
}

// exportStateFile leaves out the scheme, so that turning on TLS keeps the cursor.
func exportStateFile(h handlerurl.Spec) string {
	_, address, _ := strings.Cut(h.Destination, "://")
	return h.Kind + "-" + layout.EscapeName(address)
}

// destinationID distinguishes handlers with one address. It is too short to give a header's secret away.
func destinationID(h handlerurl.Spec) string {
	f := h.Filter
	return fmt.Sprintf("%.4x", sha256.Sum256(fmt.Appendln(nil, h.Destination, h.Header, f.Level, f.Loggers, f.Apps, f.Workers)))
}

func (h *exportHandler) add(*commitGroup, []byte, int, *runState) error { return nil }

func (h *exportHandler) onCommit(*commitGroup) {
	h.SetCommitted(h.logFile.FirstCursor(), h.logFile.CommittedCursor())
}

func (h *exportHandler) stats() HandlerStats {
	s := h.Stats()
	return HandlerStats{
		Records: s.Records, Bytes: s.Bytes, Skipped: s.Refused, Errors: s.Errors,
		Missed: s.MissedFiles, Behind: s.Lag.Seconds(), Unsent: s.Unsent, Failure: s.Failure,
	}
}

func (h *exportHandler) close(ctx context.Context) error {
	h.Close(ctx)
	return nil
}
