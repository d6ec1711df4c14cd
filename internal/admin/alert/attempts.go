package alert

import (
	"maps"
	"slices"
)

// maxInterrupted is how often the process may die while it sends an alert. The target may be a command that kills it.
const maxInterrupted = 2

func (w *watcher) saveAttempt(lines []line) {
	for _, l := range lines {
		w.attempts[l.key]++
	}
	w.save()
}

func (w *watcher) saveResult(lines []line, sendErr error) {
	if sendErr == nil {
		markSent(lines)
	}
	for _, l := range lines {
		delete(w.attempts, l.key)
	}
	w.save()
}

// dropInterrupted gives up the alerts during whose sending too many processes have died.
func (w *watcher) dropInterrupted() {
	due := w.dueLines()
	for _, l := range due {
		if w.attempts[l.key] >= maxInterrupted {
			w.Diagnostics.Warn("two processes have exited while sending this alert; it may not have arrived, and is not sent again", "alert", l.text)
			l.markSent()
		}
	}
	maps.DeleteFunc(w.attempts, func(key string, n int) bool {
		return n >= maxInterrupted || !slices.ContainsFunc(due, func(l line) bool { return l.key == key })
	})
}
