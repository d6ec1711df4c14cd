package collector

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/handler/otlp"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// otlpHandler sends records on to another system. It takes none from the writer: it is only told of commits, and reads the log's JSON file.
type otlpHandler struct {
	log *logdir.File
	*otlp.Exporter
}

func newOTLPHandler(h handlerurl.Spec, log *fileHandler, p *plan, notes *notes) *otlpHandler {
	_, address, _ := strings.Cut(h.Place, "://")
	return &otlpHandler{log.only, otlp.Start(otlp.Config{
		URL: h.Place, Header: h.Header, Filter: h.Filter,
		Log:    filepath.Join(p.dir, filepath.FromSlash(log.path)),
		State:  filepath.Join(p.dir, stateDir, "otlp-"+logdir.FileName(address)),
		Report: notes.report, Diagnostics: notes.log,
	}, log.only.Committed())}
}

// logFor returns which handler writes the JSON file that an otlp handler can read, or -1: one that gets at least the same records.
func (p *plan) logFor(h handlerurl.Spec) int {
	return slices.IndexFunc(p.handlers, func(o handlerurl.Spec) bool {
		f := o.Filter
		return o.Kind == handlerurl.JSON && o.Format == "json" && !handlerurl.HasPlaceholders(o.Place) &&
			f.Level <= max(h.Filter.Level, record.Trace) && len(f.Loggers)+len(f.Apps)+len(f.Workers) == 0
	})
}

func (h *otlpHandler) take(*group, []byte, int, *run) error { return nil }

func (h *otlpHandler) committed(*group) { h.Committed(h.log.Committed()) }

func (h *otlpHandler) stats() HandlerStats {
	s := h.Stats()
	return HandlerStats{Records: s.Records, Bytes: s.Bytes, Skipped: s.Refused, Errors: s.Errors, Missed: s.Missed, Behind: s.Behind.Seconds()}
}

// lastChance is how long another system may hold up the end of the collector. The next start sends it the rest.
const lastChance = 5 * time.Second

func (h *otlpHandler) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, lastChance)
	defer cancel()
	h.Close(ctx)
	return nil
}
