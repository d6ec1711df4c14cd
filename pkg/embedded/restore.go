package embedded

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// When the log directory is deleted under a running master, the collector creates and locks a new one. The master then
// puts back what its workers need: deleting one token revokes it, deleting the log does not.

// deleted reports whether the master's state is gone, or was never there.
func (s state) deleted() bool {
	_, err := os.Stat(s.address())
	return errors.Is(err, fs.ErrNotExist)
}

// restoreState reports whether the state is in place.
func (m *Master) restoreState() bool {
	if !m.state.deleted() {
		return true
	}
	holder, held := filesystem.HolderOf(layout.State(m.state.log, layout.Lock))
	if !held || holder.Process != os.Getpid() {
		return false // the directory is not this collector's, or not yet
	}
	if err := m.server.announceAgain(); err != nil {
		m.cfg.Diagnostics.Error("restore the master's state in the log directory", "error", err)
		return false
	}
	return true
}

func (s *natsServer) announceAgain() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.host != "" { // its certificate is gone too, and the next join token names a new one
		s.stopLocked()
		return s.startLocked()
	}
	if s.ann != nil {
		_ = s.ann.Close()
	}
	s.ann, err = s.announce(s.auth.address.Load(), s.urlLocked())
	return err
}

// restore writes the missing files of the tokens that this master has issued or accepted.
func (a *auth) restore() (err error) {
	for worker, token := range a.known.Range {
		if _, missing := a.read(worker.(string)); errors.Is(missing, fs.ErrNotExist) {
			err = errors.Join(err, statefile.SaveText(filepath.Join(a.dir, worker.(string)), token.(string)+"\n"))
		}
	}
	return err
}
