package publisher

import (
	"errors"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/pkg/record"
)

// Package log has no levels: log.Fatal and log.Panic reach a slog handler or a writer just as log.Print
// does. Only the call stack shows that the process is about to end.

// stdlogLevelFromStack returns Fatal within log.Fatal and its variants, Panic within log.Panic, Info within another
// function of package log, and 0 otherwise. The caller is a method of a handler or writer.
//
// Each frame costs time, so it looks at as many as the first of depths, and at more only if those do not decide.
func stdlogLevelFromStack(depths ...int) record.Level {
	var pcs [maxStackDepth]uintptr
	for _, depth := range depths {
		for _, pc := range pcs[:runtime.Callers(3, pcs[:depth])] {
			if level := frameLevel(pc); level != undecidedLevel {
				return level
			}
		}
	}
	return 0
}

// maxStackDepth leaves room for handlers that wrap ours.
const maxStackDepth = 24

const undecidedLevel record.Level = -1

// frameLevels caches frameLevel. The program's size bounds it.
var frameLevels sync.Map

func frameLevel(pc uintptr) record.Level {
	if level, ok := frameLevels.Load(pc); ok {
		return level.(record.Level)
	}
	frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	level := undecidedLevel
	switch name := strings.Replace(frame.Function, "log.(*Logger).", "log.", 1); {
	case strings.HasPrefix(frame.Function, "log/slog.(*Logger)."):
		level = 0
	case strings.HasPrefix(name, "log.Fatal"):
		level = record.Fatal
	case strings.HasPrefix(name, "log.Panic"):
		level = record.Panic
	case strings.HasPrefix(name, "log.Print"), name == "log.Output":
		level = record.Info
	}
	frameLevels.Store(pc, level)
	return level
}

// addStack gives a record the stack that its text had. As in printed output, a panic's message is also the error.
func addStack(line *encode.Line, s parse.Severity) {
	if s.HasGoroutineTrace {
		line.Err(errors.New(s.Message))
	}
	if s.Stack != "" {
		line.Stack(s.Stack)
	}
}

// slogSiteCache remembers places that call slog and not package log, so that their stack is walked once.
type slogSiteCache [509]atomic.Uintptr

func (s *slogSiteCache) has(pc uintptr) bool { return pc != 0 && s[pc%uintptr(len(s))].Load() == pc }
func (s *slogSiteCache) add(pc uintptr)      { s[pc%uintptr(len(s))].Store(pc) }
