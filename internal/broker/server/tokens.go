package server

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// Worker names such as trial-4711 are never reused, and each leaves a token file. An unused token is removed after
// TokenTTL, or after excessTokenTTL if there are more than maxIdleTokens of them. A file's time is that of its last use.
// A worker whose token was removed gets a new one at its next start.
const (
	TokenTTL       = 7 * 24 * time.Hour
	excessTokenTTL = time.Hour
	maxIdleTokens  = 1000
)

// Tokens is the directory of the tokens of local workers and readers. It is safe for concurrent use.
//
// A token is one line, `<worker>.<secret>`, in the file <worker>, which is the worker's name in subject form
// (wire.EscapeToken), or ReaderUser. The file is authoritative: it is read at every connect, so rotating or deleting a
// token takes effect at once, and [Server.DisconnectRevoked] closes the connections that used the old one.
type Tokens struct {
	dir   string   // the directory of the token files
	known sync.Map // the tokens that this master has issued or accepted, by file name; only for RestoreFiles

	mu     sync.Mutex      // held while token files are created or removed
	issued map[string]bool // the file names of tokens that this master has issued to workers that have not exited since
}

// NewTokens returns the tokens in dir. It does not create the directory.
func NewTokens(dir string) *Tokens { return &Tokens{dir: dir, issued: map[string]bool{}} }

// workerOfToken returns the worker that a token claims to belong to, in subject form, or ReaderUser.
func workerOfToken(token string) (string, bool) {
	worker, secret, ok := strings.Cut(token, ".")
	if !ok || secret == "" {
		return "", false
	}
	if worker == ReaderUser {
		return worker, true
	}
	name, err := wire.UnescapeToken(worker)
	if err != nil || wire.EscapeToken(name) != worker {
		return "", false
	}
	return worker, true
}

// read returns the worker's current token from disk. worker comes from workerOfToken or wire.EscapeToken:
// no such name can lead out of the directory.
func (t *Tokens) read(worker string) (string, error) {
	b, err := os.ReadFile(filepath.Join(t.dir, worker))
	if err != nil {
		return "", fmt.Errorf("read token: %w", err)
	}
	return string(bytes.TrimSpace(b)), nil
}

// Issue returns the path of the worker's token file, which it creates if there is
// none. An existing one is kept: workers of a master that was killed still use it.
func (t *Tokens) Issue(name string) (string, error) { return t.issueEscaped(wire.EscapeToken(name)) }

// IssueReader is Issue for the token that all readers share.
func (t *Tokens) IssueReader() (string, error) { return t.issueEscaped(ReaderUser) }

// issueEscaped is Issue for a worker in subject form, or ReaderUser.
func (t *Tokens) issueEscaped(worker string) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.issued[worker] = true
	path := filepath.Join(t.dir, worker)
	token, err := t.read(worker)
	switch {
	case err == nil:
		if owner, ok := workerOfToken(token); ok && owner == worker {
			t.known.Store(worker, token)
			t.touch(worker, time.Now())
			return path, nil
		}
		return "", fmt.Errorf("read token of worker %q: %s does not hold a token of this worker; delete it to have it recreated",
			worker, path)
	case !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("read token of worker %q: %w", worker, err)
	}
	var secret [32]byte
	_, _ = rand.Read(secret[:]) // never fails since Go 1.24
	token = worker + "." + base64.RawURLEncoding.EncodeToString(secret[:])
	if err := statefile.SaveText(path, token+"\n"); err != nil {
		return "", fmt.Errorf("write token of worker %q: %w", worker, err)
	}
	t.known.Store(worker, token)
	return path, nil
}

// accept reports whether token is the one in the worker's file, and if so remembers it for RestoreFiles.
func (t *Tokens) accept(worker, token string) bool {
	want, err := t.read(worker)
	if err != nil {
		return false
	}
	// Hashes, so that the comparison takes the same time whatever the lengths.
	sum, wantSum := sha256.Sum256([]byte(token)), sha256.Sum256([]byte(want))
	if subtle.ConstantTimeCompare(sum[:], wantSum[:]) != 1 {
		return false
	}
	t.known.Store(worker, want)
	return true
}

// isRevoked reports whether the worker's file was deleted, or holds a token with another hash. A file that cannot be
// read for a moment (too many descriptors) revokes nothing.
func (t *Tokens) isRevoked(worker string, hash [sha256.Size]byte) bool {
	token, err := t.read(worker)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	return sha256.Sum256([]byte(token)) != hash
}

// forget keeps RestoreFiles from bringing back the worker's token.
func (t *Tokens) forget(worker string) { t.known.Delete(worker) }

// RestoreFiles writes the missing files of the tokens that this master has issued or accepted.
func (t *Tokens) RestoreFiles() (err error) {
	for worker, token := range t.known.Range {
		if _, missing := t.read(worker.(string)); errors.Is(missing, fs.ErrNotExist) {
			err = errors.Join(err, statefile.SaveText(filepath.Join(t.dir, worker.(string)), token.(string)+"\n"))
		}
	}
	return err
}

// touch records that a token is in use. If that fails it is removed early, and Issue creates another.
func (t *Tokens) touch(worker string, now time.Time) {
	_ = os.Chtimes(filepath.Join(t.dir, worker), now, now)
}

// Release records that the process for which a token was issued has ended.
func (t *Tokens) Release(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.issued, wire.EscapeToken(name))
	t.touch(wire.EscapeToken(name), time.Now())
}

// sweep removes old tokens. It keeps the used ones, whose names are in subject form, and those of processes that have
// not exited since this master issued their token: they may be waiting in a batch queue.
func (t *Tokens) sweep(used map[string]bool, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	entries, _ := os.ReadDir(t.dir) // tried again at the next sweep
	var idle []fs.FileInfo
	for _, e := range entries {
		if used[e.Name()] || t.issued[e.Name()] {
			t.touch(e.Name(), now)
		} else if info, err := e.Info(); err == nil {
			idle = append(idle, info)
		}
	}
	slices.SortFunc(idle, func(x, y fs.FileInfo) int { return y.ModTime().Compare(x.ModTime()) })
	for i, info := range idle {
		ttl := TokenTTL
		if i >= maxIdleTokens {
			ttl = excessTokenTTL
		}
		if now.Sub(info.ModTime()) > ttl {
			t.forget(info.Name())
			_ = os.Remove(filepath.Join(t.dir, info.Name()))
		}
	}
}
