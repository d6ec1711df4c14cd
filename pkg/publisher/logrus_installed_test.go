package publisher

import (
	"runtime"
	"testing"
	"weak"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// collectGarbage also empties each sync.Pool, which takes a second cycle.
func collectGarbage() {
	runtime.GC()
	runtime.GC()
}

func TestInstallLogrusReleasesUnusedLoggers(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	l.Info("request")
	c.one(t, p)
	unused := weak.Make(l)
	collectGarbage()
	if unused.Value() != nil {
		t.Error("the publisher keeps a logger that the program no longer has")
	}
	testutil.Until(t, "the logger's entry is removed", func() bool {
		for range p.logrus.installed.Range {
			return false
		}
		return true
	})
}

// packageLogrus is not on the heap.
var packageLogrus = &logrus.Logger{Level: logrus.InfoLevel}

func TestInstalledLogrusSurvivesGarbageCollection(t *testing.T) {
	replacements := map[string]func(*logrus.Logger){
		"nothing":             func(*logrus.Logger) {},
		"hooks":               func(l *logrus.Logger) { l.ReplaceHooks(logrus.LevelHooks{}) },
		"hooks and formatter": func(l *logrus.Logger) { l.Hooks, l.Formatter = logrus.LevelHooks{}, &logrus.JSONFormatter{} },
	}
	for name, replace := range replacements {
		for _, l := range []*logrus.Logger{logrus.New(), packageLogrus} {
			l.SetLevel(logrus.InfoLevel)
			p, c := newCapture(t, Config{})
			p.InstallLogrus(l)
			replace(l)
			collectGarbage()
			p.SetLevel("", record.Debug)
			l.Debug("verbose")
			if got := c.records(t, p); len(got) != 1 {
				t.Errorf("with %s replaced: got the records %v, want one at the new level", name, got)
			}
		}
	}
}
