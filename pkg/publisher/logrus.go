package publisher

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
)

// InstallLogrus sends what l logs to the publisher instead of l's output. Code that uses l stays as
// it is; nil stands for [logrus.StandardLogger]. Other hooks of l stay, and are called first, also those
// that are added later. A second call adds nothing, and a later publisher takes the place of an earlier one. Other goroutines
// may log meanwhile, but not configure l.
//
// A field "logger" with a string names the record's logger:
//
//	log := logrus.WithField("logger", "etl.load")
//
// A value with a String method is logged as that text, unless l has a [logrus.JSONFormatter]. A formatter
// of your own is bypassed, with a warning.
//
// l keeps its level. Levels that were set for the publisher (LOGBRAID_LEVELS, [Publisher.SetLevel])
// come before it.
//
// logrus's Fatal and Panic wait until the record is delivered, up to CloseTimeout, and so does
// [logrus.Exit] for all that was logged. To keep l's output beside the log, add
// [Publisher.LogrusHook] instead.
func (p *Publisher) InstallLogrus(l *logrus.Logger) {
	if l == nil {
		l = logrus.StandardLogger()
	}
	s := &p.logrus
	s.mu.Lock()
	defer s.mu.Unlock()

	i := slices.IndexFunc(s.installed, func(h *logrusHook) bool { return h.logger == l })
	if i < 0 {
		i = len(s.installed)
		h := &logrusHook{pub: p, logger: l}
		h.set.Store(math.MaxUint32) // no level: what l has now is its own
		s.installed = append(s.installed, h)
	}
	h := s.installed[i]
	h.follow()
	h.bypass(l.Formatter)
	l.ReplaceHooks(hooksWith(l.Hooks, h))
	if p.cfg.Caller {
		l.SetReportCaller(true)
	}
	// Only now: a record that another goroutine logs meanwhile is shown or sent, or both.
	silence(l)
	s.flushAtExit(p)
}

// LogrusHook returns a hook for a logger that keeps its output, its level and its formatter. Add it
// after hooks that redact:
//
//	logrus.AddHook(pub.LogrusHook())
//
// Output to os.Stdout or os.Stderr goes through [Unlogged], so that a master does not log the records twice.
func (p *Publisher) LogrusHook() logrus.Hook { return &logrusHook{pub: p} }

// logrusState is what a publisher remembers of the logrus loggers that lead to it.
type logrusState struct {
	mu        sync.Mutex
	installed []*logrusHook
	atExit    bool
}

// follow adapts the loggers to a change of the levels.
func (s *logrusState) follow() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.installed {
		h.follow()
	}
}

// exitHandlers guards logrus's list of them, which it does not guard itself.
var exitHandlers sync.Mutex

// flushAtExit makes logrus.Exit flush p. s.mu is held.
func (s *logrusState) flushAtExit(p *Publisher) {
	if s.atExit {
		return
	}
	s.atExit = true
	exitHandlers.Lock()
	defer exitHandlers.Unlock()
	logrus.RegisterExitHandler(p.flushNow)
}

// hooksWith returns hooks followed by h, at every level, and without what an earlier call added.
//
// logrus calls no more hooks after one that fails. A record must not get lost because somebody's
// hook could not reach its server, so ours takes those before it into its care: they are called as
// they were, and their error goes to logrus as it did.
func hooksWith(hooks logrus.LevelHooks, h *logrusHook) logrus.LevelHooks {
	all := make(logrus.LevelHooks, len(logrus.AllLevels))
	for _, level := range logrus.AllLevels {
		c := &hookChain{level: level, hook: h}
		for _, was := range hooks[level] {
			switch was := was.(type) {
			case *hookChain:
				c.before = append(c.before, was.before...)
			case *logrusHook:
			default:
				c.before = append(c.before, was)
			}
		}
		all[level] = []logrus.Hook{c}
	}
	return all
}

// A hookChain is the hooks of one level that were there first, and ours.
type hookChain struct {
	level  logrus.Level
	before []logrus.Hook
	hook   *logrusHook
}

func (c *hookChain) Levels() []logrus.Level { return []logrus.Level{c.level} }

func (c *hookChain) Fire(e *logrus.Entry) error {
	if !c.hook.admits(e) {
		return nil
	}
	var err error
	for _, h := range c.before {
		if err = h.Fire(e); err != nil {
			break
		}
	}
	if e.Logger == nil {
		c.hook.log(e)
	} else {
		e.Logger = c.hook.standInFor(e.Logger)
	}
	return err
}

// A logrusHook makes a record of each entry.
type logrusHook struct {
	pub *Publisher

	// Where the hook was installed, it also keeps the logger's level; nil where the program has added
	// the hook by itself.
	logger *logrus.Logger
	// own is the level that the program gave the logger, set what it has now: the least of all that
	// some name may log. A level other than set means that the program has changed it since.
	own, set atomic.Uint32

	standIn   atomic.Pointer[logrus.Logger] // see afterHooks
	json      atomic.Bool                   // the logger's formatter would write values as JSON
	inspected sync.Once
	warned    atomic.Bool
}

// follow sets the logger's level, after a change of the publisher's.
func (h *logrusHook) follow() {
	if now := uint32(h.logger.GetLevel()); now != h.set.Load() {
		h.own.Store(now)
	}
	level := logrus.Level(h.own.Load())
	names := h.pub.levels.table().names
	if root, given := names[""]; given {
		level = toLogrus(root)
	}
	for _, l := range names {
		level = max(level, toLogrus(l))
	}
	h.set.Store(uint32(level))
	h.logger.SetLevel(level)
}

// admits reports whether the logger that e names lets e through.
func (h *logrusHook) admits(e *logrus.Entry) bool {
	name, _ := e.Data[loggerKey].(string)
	if threshold, given := h.pub.levels.table().of(name); given {
		return fromLogrus(e.Level) >= threshold
	}
	return h.logger == nil || uint32(e.Level) <= h.own.Load() || uint32(h.logger.GetLevel()) != h.set.Load()
}

func (h *logrusHook) Levels() []logrus.Level { return logrus.AllLevels }

// Fire never returns an error.
func (h *logrusHook) Fire(e *logrus.Entry) error {
	if h.admits(e) {
		h.inspect(e.Logger)
		h.log(e)
		if e.Logger != nil && h.copyTo(e.Logger) != nil {
			e.Logger = h.standInFor(e.Logger)
		}
	}
	return nil
}

func (h *logrusHook) log(e *logrus.Entry) {
	name, named := e.Data[loggerKey].(string)
	line := encode.GetLine()
	line.Start(e.Time, fromLogrus(e.Level), name, encode.RedactURLs(e.Message))
	line.Prefix(h.pub.fields)
	appendData(line, e.Data, named, h.json.Load())
	h.pub.addContext(line, e.Context)
	if e.Caller != nil {
		line.Caller(e.Caller.File, e.Caller.Line)
	}
	h.pub.submit(line)
}

// appendData adds the fields in the order of their keys, as logrus's formatters do.
func appendData(line *encode.Line, data logrus.Fields, named, asJSON bool) {
	var room [16]string
	keys := room[:0]
	for k := range data {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for _, k := range keys {
		v := data[k]
		switch err, isError := v.(error); {
		case named && k == loggerKey:
		case isError && k == logrus.ErrorKey:
			line.Err(err)
		case v == nil && k == logrus.ErrorKey: // WithError(nil)
		case asJSON:
			line.Any(k, v)
		default:
			line.Printed(k, v)
		}
	}
}

// logrus has the same seven levels, and counts them from panic = 0 to trace = 6.

func fromLogrus(l logrus.Level) record.Level {
	return record.Panic - record.Level(min(l, logrus.TraceLevel))
}

func toLogrus(l record.Level) logrus.Level { return logrus.Level(record.Panic - l) }
