package records

import (
	"bytes"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Records are printed as they are found, so at first it is unknown whether they come from several apps, or how wide their
// columns are. The first records are held back until a second app appears, other output follows, or one of these limits is
// reached.
const (
	maxHeldBytes = 256 << 10
	maxHeldTime  = 200 * time.Millisecond // on a terminal
)

// A lookahead holds the first records, and decides whether records are printed with their app.
type lookahead struct {
	trailer  jsonline.TrailerScanner
	firstApp string

	mu           sync.Mutex // needed because the timer may print the held records
	multipleApps bool
	holding      bool
	held         []byte // lines; an empty line represents a separator
	timer        *time.Timer
}

// ShowAppNames makes text output include each record's app, if the records come from several apps. logbraid's own records do not
// count.
func (pr *Printer) ShowAppNames() {
	if !pr.json && pr.columns == nil {
		pr.lookahead = &lookahead{holding: true}
	}
}

// isSecondApp reports whether a record's app differs from the first app seen.
func (l *lookahead) isSecondApp(line []byte) bool {
	if !l.trailer.Scan(line) || len(l.trailer.App) == 0 || string(l.trailer.App) == layout.OwnApp {
		return false
	}
	if l.firstApp == "" {
		l.firstApp = string(l.trailer.App)
	}
	return string(l.trailer.App) != l.firstApp
}

// hold is called with each line before it is printed as text, and reports whether it held the line back. late reports that
// the line is the first of a second app, and that earlier records were already printed without their app.
func (pr *Printer) hold(line []byte) (held, late bool) {
	a := pr.lookahead
	if a == nil || a.multipleApps {
		return false, false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.multipleApps = pr.aligner == nil && len(line) > 0 && a.isSecondApp(line)
	if !a.holding {
		return false, a.multipleApps
	}
	if a.multipleApps || len(a.held)+len(line) > maxHeldBytes {
		pr.flushHeldLocked()
		return false, false
	}
	a.held = append(append(a.held, line...), '\n')
	if pr.terminal && a.timer == nil {
		a.timer = time.AfterFunc(maxHeldTime, pr.flushHeld)
	}
	return true, false
}

// flushHeld prints the held records and stops holding. If none are held yet, it does nothing.
func (pr *Printer) flushHeld() {
	if a := pr.lookahead; a != nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		if len(a.held) > 0 {
			pr.flushHeldLocked()
		}
	}
}

func (pr *Printer) flushHeldLocked() {
	a := pr.lookahead
	if pr.aligner != nil {
		for line := range bytes.Lines(a.held) {
			pr.aligner.Measure(pr.row(line[:len(line)-1]))
		}
	}
	for line := range bytes.Lines(a.held) {
		_ = pr.writeText(line[:len(line)-1]) // the next write reports the error
	}
	a.holding, a.held = false, nil
	if pr.terminal {
		_ = pr.w.Flush()
	}
}
