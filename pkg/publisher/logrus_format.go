package publisher

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/sirupsen/logrus"
)

// unloggedOutput returns where a logger's own output goes instead of a stream that is logged, or nil.
func (h *logrusHook) unloggedOutput(l *logrus.Logger) io.Writer {
	if !h.pub.cfg.underRelay { // logrus offers no lock for Out: look only where it matters
		return nil
	}
	return unloggedWriterFor(l.Out)
}

// detectFormatOnce looks at a logger's formatter, once. logrus offers no lock for that.
func (h *logrusHook) detectFormatOnce(l *logrus.Logger) {
	if l != nil {
		h.detectOnce.Do(func() { h.detectFormat(l.Formatter) })
	}
}

// detectFormat records the formatter that the hook replaces.
func (h *logrusHook) detectFormat(f logrus.Formatter) {
	switch f := f.(type) {
	case *silentFormatter:
		h.silenced.Store(f.hook.pub == h.pub)
		h.detectFormat(f.original)
	case *loggerProxy: // of another hook of ours
		h.detectFormat(f.logger.Formatter)
	case *logrus.JSONFormatter:
		h.json.Store(true)
	default:
		h.json.Store(false)
		h.warnIfCustom(f)
	}
}

// warnIfCustom warns, once, of a formatter that may redact.
func (h *logrusHook) warnIfCustom(f logrus.Formatter) {
	switch f.(type) {
	case *logrus.JSONFormatter, *logrus.TextFormatter, nil:
		return
	}
	if h.pub.cfg.ReplaceAttr != nil || h.warned.Swap(true) {
		return
	}
	diag := h.pub.cfg.Diagnostics
	if diag.Handler() == slog.DiscardHandler { // secrets may be at stake
		diag = newWarnLogger(stderr())
	}
	diag.Warn("records bypass the custom logrus formatter: if it redacts values, do that in a hook or in Config.ReplaceAttr",
		"formatter", fmt.Sprintf("%T", f))
}
