package embedded

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// Worker names such as trial-4711 never return, and each leaves a token file. An unused token is removed after
// tokenLife, or after tokenGrace if there are more than idleTokens of them. A file's time is that of its last use.
const (
	tokenLife  = 7 * 24 * time.Hour
	tokenGrace = time.Hour
	idleTokens = 1000
	sweepEvery = 10 * time.Minute
)

// touch records that a token is in use. If that fails it is removed early, and WorkerEnv makes another.
func (a *auth) touch(worker string, now time.Time) {
	_ = os.Chtimes(filepath.Join(a.dir, worker), now, now)
}

// release records that the process for which a token was issued has ended.
func (a *auth) release(name string) {
	a.files.Lock()
	defer a.files.Unlock()
	delete(a.issued, wire.Token(name))
	a.touch(wire.Token(name), time.Now())
}

// sweep removes old tokens. It keeps those of the running workers, of connections, and of processes that have not
// exited since this master issued their token: they may be waiting in a batch queue.
func (a *auth) sweep(running []string, now time.Time) {
	used := map[string]bool{reader: true}
	for _, name := range running {
		used[wire.Token(name)] = true
	}
	a.mu.Lock()
	for _, s := range a.sessions {
		used[s.worker] = true
	}
	a.mu.Unlock()

	a.files.Lock()
	defer a.files.Unlock()
	entries, _ := os.ReadDir(a.dir) // tried again at the next sweep
	var idle []fs.FileInfo
	for _, e := range entries {
		if used[e.Name()] || a.issued[e.Name()] {
			a.touch(e.Name(), now)
		} else if info, err := e.Info(); err == nil {
			idle = append(idle, info)
		}
	}
	slices.SortFunc(idle, func(x, y fs.FileInfo) int { return y.ModTime().Compare(x.ModTime()) })
	for i, info := range idle {
		if age := now.Sub(info.ModTime()); age > tokenLife || i >= idleTokens && age > tokenGrace {
			a.known.Delete(info.Name())
			_ = os.Remove(filepath.Join(a.dir, info.Name()))
		}
	}
}
