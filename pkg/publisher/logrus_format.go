package publisher

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/sirupsen/logrus"
)

// publishingFormatter is a formatter that makes the record after all hooks have run, including those that are added later: they may
// redact. The only thing that logrus calls then is the formatter of the entry's logger, and the program may replace that at
// any time. So our hook gives the entry a proxy logger, whose formatter makes the record and restores the entry's logger.
type publishingFormatter struct {
	hook   *logrusHook
	logger *logrus.Logger
}

func (h *logrusHook) proxyFor(l *logrus.Logger) *logrus.Logger {
	proxy := h.proxy.Load()
	if l == proxy { // the logger has our hook twice
		return proxy
	}
	if proxy == nil || l != h.logger {
		proxy = &logrus.Logger{
			Out:       io.Discard,
			Hooks:     logrus.LevelHooks{},
			Formatter: &publishingFormatter{h, l},
			ExitFunc:  func(code int) { l.Exit(code) },
		}
		if l == h.logger {
			h.proxy.Store(proxy)
		}
	}
	if level := l.GetLevel(); proxy.GetLevel() != level {
		proxy.SetLevel(level)
	}
	return proxy
}

func (f *publishingFormatter) Format(e *logrus.Entry) ([]byte, error) {
	if e.Buffer == nil { // a hook asks for the entry's text
		entry := *e
		entry.Logger = f.logger
		return entry.Bytes()
	}
	e.Logger = f.logger
	text, err := formatHooked(e)
	if len(text) > 0 { // the program has set a formatter since
		f.hook.detectFormatOnce(f.logger)
	}
	if f.hook.logger != nil { // otherwise Fire has made the record
		f.hook.log(e)
	}
	if len(text) == 0 || err != nil {
		return text, err
	}
	if out := f.hook.unloggedOutput(f.logger); out != nil {
		_, err = out.Write(text)
		return nil, err
	}
	return text, nil
}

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
	case *publishingFormatter: // of another hook of ours
		h.detectFormat(f.logger.Formatter)
	case *logrus.JSONFormatter:
		h.json.Store(true)
	case *logrus.TextFormatter, nil:
		h.json.Store(false)
	default:
		h.json.Store(false)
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
}
