package embedded

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// Layout of a master's state, under DIR/.logbraid. The collector keeps its lock
// and its journal there too; the holder of that lock owns all of it.
//
//	address          nats://127.0.0.1:PORT, read by workers at every dial
//	address.lock     locked while the server listens there
//	tokens/<worker>  a worker's token, 0600; tokens/=reader the readers'
//	buffer/          buffer files and crash outputs of the workers
//	stream/          the server's store, in stream delivery
//	deaths/          exit states of workers, and the master's crash output
//	join/            certificate, key and token for other machines
//	terms.json       the leader's settings, for jobs that share the directory
//	buffer-dirs      where Config.BufferDir has put buffers instead
type stateDir struct {
	logDir     string   // the log directory
	bufferDirs []string // the current one, then those of earlier masters
	inMemory   bool     // publishers get no buffer directory; the master's own files are still in the current one
}

// stateDirOf uses absolute paths: a worker may have another working directory.
func stateDirOf(dir, bufferDir string) (s stateDir, err error) {
	s.logDir, err = filepath.Abs(dir)
	if err != nil {
		return s, err
	}
	s.bufferDirs = layout.BufferDirs(s.logDir)
	s.inMemory = bufferDir == publisher.NoBufferDir
	if bufferDir == "" || s.inMemory {
		return s, nil
	}
	// Several logs may share the disk, and must not deliver each other's buffers.
	own, err := filepath.Abs(filepath.Join(bufferDir, fmt.Sprintf("%s%.8x", join.BufferDirPrefix, sha256.Sum256([]byte(s.logDir)))))
	s.bufferDirs = append([]string{own}, slices.DeleteFunc(s.bufferDirs, func(dir string) bool { return dir == own })...)
	return s, err
}

func (s stateDir) addressFile() string     { return layout.StatePath(s.logDir, layout.AddressFile) }
func (s stateDir) tokensDir() string       { return layout.StatePath(s.logDir, layout.TokensDir) }
func (s stateDir) deathsDir() string       { return layout.StatePath(s.logDir, layout.ExitStateDir) }
func (s stateDir) streamStoreDir() string  { return layout.StatePath(s.logDir, layout.StreamDir) }
func (s stateDir) keyStore() join.KeyStore { return join.KeyStoreIn(layout.StatePath(s.logDir)) }
func (s stateDir) bufferDir() string       { return s.bufferDirs[0] }

// publisherBufferDir returns the BufferDir of the master's publishers and workers.
func (s stateDir) publisherBufferDir() string {
	if s.inMemory {
		return publisher.NoBufferDir
	}
	return s.bufferDir()
}

// create makes the directories. Only the holder of the lock calls it.
func (s stateDir) create() error {
	for _, dir := range []string{s.tokensDir(), s.deathsDir()} {
		if err := filesystem.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("create state directory: %w", err)
		}
	}
	err := filesystem.MkdirAll(s.bufferDir(), 0o700)
	known := layout.BufferDirs(s.logDir)
	if err == nil && s.bufferDir() != known[0] {
		err = os.Chmod(s.bufferDir(), 0o700) // fails if another user has made it, in /tmp for example
	}
	if err == nil && !slices.Contains(known, s.bufferDir()) {
		err = statefile.SaveText(
			layout.StatePath(s.logDir, layout.BufferDirsFile),
			strings.Join(append(known[1:], s.bufferDir()), "\n")+"\n",
		)
	}
	if err != nil {
		return fmt.Errorf("create buffer directory (LOGBRAID_BUFFER_DIR): %w", err)
	}
	return nil
}

// readLastPort returns the port of the last master here, or 0 if there was none. A file that
// cannot be parsed counts as missing: the port is a convenience, and
// the new one is written over it.
func (s stateDir) readLastPort() int {
	b, _ := os.ReadFile(s.addressFile())
	u, err := url.Parse(strings.TrimSpace(string(b)))
	if err != nil {
		return 0
	}
	port, err := strconv.Atoi(u.Port())
	if err != nil || port < 1 || port > 65535 {
		return 0
	}
	return port
}

// publishAddress publishes the server's address, from when it listens until the result is closed. Workers that wait for it
// dial again with backoff and read the file each time, so this is all a change of port needs.
func (s stateDir) publishAddress(url string) (io.Closer, error) {
	if err := s.create(); err != nil {
		return nil, err
	}
	if b, err := os.ReadFile(s.addressFile()); err != nil || strings.TrimSpace(string(b)) != url {
		if err := statefile.SaveText(s.addressFile(), url+"\n"); err != nil {
			return nil, fmt.Errorf("write server address: %w", err)
		}
	}
	return natsconn.LockAddress(s.addressFile())
}

// listWorkerBuffers lists the buffer files of a worker's runs.
func (m *Master) listWorkerBuffers(worker string) []ring.FileStatus {
	return m.listBuffers(strings.TrimSuffix(ring.FileName(record.Identity{Worker: worker}), ring.Suffix))
}

// listBuffers lists the buffer files of running and dead workers whose names begin with prefix. The drainer handles damaged ones.
func (m *Master) listBuffers(prefix string) []ring.FileStatus {
	return ring.ListReadable(m.stateDir.bufferDirs, prefix)
}

// When the log directory is deleted under a running master, the collector creates and locks a new one. The master then
// puts back what its workers need: deleting one token revokes it, deleting the log does not.

// isMissing reports whether the master's state is gone, or was never there.
func (s stateDir) isMissing() bool {
	_, err := os.Stat(s.addressFile())
	return errors.Is(err, fs.ErrNotExist)
}

// restoreStateDir recreates a deleted state directory, and reports whether it is in place.
func (l *leader) restoreStateDir() bool {
	if !l.master.stateDir.isMissing() {
		return true
	}
	holder, held := filesystem.ReadLockHolder(layout.StatePath(l.master.stateDir.logDir, layout.LockFile))
	if !held || holder.PID != os.Getpid() {
		return false // the directory is not this collector's, or not yet
	}
	if err := l.server.RestoreAddressAndCert(); err != nil {
		l.master.cfg.Diagnostics.Error("restore the master's state in the log directory", "error", err)
		return false
	}
	return true
}
