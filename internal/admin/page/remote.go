package page

import (
	"context"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// addRemoteRoutes adds the routes for readers on other machines. They take the same slots as browsers.
func (p *Page) addRemoteRoutes(mux *http.ServeMux) {
	handlers := reader.Handlers(p.watcher.Dirs, p.newPacer)
	maps.Copy(handlers, p.watcher.Handlers(p.ctx, p.newPacer))
	for name, serve := range handlers {
		mux.Handle("POST "+remote.Route+name, p.limitReaders(remote.WithProbe(serve, p.probeDirs)))
	}
}

// probeDirs blocks while a directory's file system hangs. It opens them, since a network file system answers stat from its cache.
func (p *Page) probeDirs() {
	for _, dir := range p.watcher.Dirs {
		if remote.IsURL(dir) {
			continue
		}
		if f, err := filesystem.Open(dir + "/."); err == nil { // the dot keeps a named pipe from blocking
			_, _ = f.Readdirnames(1) // the call reports errors
			f.Close()
		}
	}
}

func (p *Page) newPacer(ctx context.Context, out *remote.Writer) func() {
	if !p.sharesWriterProcess() {
		return func() {}
	}
	return p.remoteBudget.newPacer(ctx, out.Waited)
}

// A scanBudget makes the scans of all remote readers together sleep as long as they work, as one search of the page does. They
// cannot take turns under a scanLock, because a merge keeps a scan suspended while it reads another.
type scanBudget struct {
	mu        sync.Mutex
	paidUntil time.Time // when the work so far has had its sleep
}

// newPacer returns a function for one scan to call often. waited returns the scan's total idle time, which is not work.
func (b *scanBudget) newPacer(ctx context.Context, waited func() time.Duration) func() {
	began := time.Now()
	waitedBefore := waited()
	return func() {
		worked := time.Since(began) - (waited() - waitedBefore)
		if worked < scanTimeSlice {
			return
		}
		backoff.Wait(ctx, b.charge(min(worked, time.Second)))
		began = time.Now()
		waitedBefore = waited()
	}
}

// charge books work that has just ended, and returns how long to sleep.
func (b *scanBudget) charge(worked time.Duration) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if began := time.Now().Add(-worked); began.After(b.paidUntil) {
		b.paidUntil = began
	}
	b.paidUntil = b.paidUntil.Add(2 * worked)
	return time.Until(b.paidUntil)
}
