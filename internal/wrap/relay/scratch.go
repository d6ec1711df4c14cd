package relay

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

const (
	scratchPrefix = "logbraid-relay-"
	stampFile     = "owner" // see stampAndSweep
)

// A scratchDir directory holds the files that a command needs from its relay, for as long as the relay runs.
type scratchDir struct {
	path string
	lock *os.File // nil if it could not be locked
}

// newScratchDir creates the directory in the first location where fill succeeds. A container's /tmp may be read-only, and
// TMPDIR may be too long for a socket address.
func newScratchDir(bufferDir string, fill func(dir string) error) (*scratchDir, error) {
	var errs []error
	for _, base := range slices.Compact([]string{os.TempDir(), "/tmp", "/dev/shm", bufferDir}) {
		if !filepath.IsAbs(base) {
			continue
		}
		path, err := os.MkdirTemp(base, scratchPrefix)
		if err == nil {
			s := &scratchDir{filepath.Clean(path), lockAgainstCleanup(path)}
			// The mode lets a server that drops its privileges still read the levels.
			err = errors.Join(fill(s.path), os.Chmod(path, 0o755))
			if err == nil {
				return s, nil
			}
			s.remove()
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(append(errs, errNoScratch)...)
}

// newRelayDir is newScratchDir for a directory that a later relay removes if this process is killed.
func newRelayDir(bufferDir string, fill func(dir string) error) (*scratchDir, error) {
	s, err := newScratchDir(bufferDir, fill)
	if err == nil {
		s.stampAndSweep()
	}
	return s, err
}

var errNoScratch = errors.New("no temporary directory")

// writeSecret creates a file that only this user can read. No other relay removes the directory from then on: a command may
// outlive a killed relay, and reads the file each time it connects.
func (s *scratchDir) writeSecret(name, text string) (path string, err error) {
	if s == nil {
		return "", errNoScratch
	}
	_ = os.Remove(filepath.Join(s.path, stampFile)) // there may be none
	path = filepath.Join(s.path, name)
	f, err := filesystem.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return path, err
	}
	_, err = f.WriteString(text)
	return path, errors.Join(err, f.Close())
}

func (s *scratchDir) remove() {
	if s != nil {
		_ = os.RemoveAll(s.path)
		_ = s.lock.Close()
	}
}
