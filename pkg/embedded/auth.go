package embedded

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// auth authenticates and authorizes the server's clients. In-process connections may do everything. A worker's token
// permits only publishing to that worker's subject and subscribing to its inbox and to level changes. The readers'
// token permits reading: see readerPermissions. Both are valid only on this machine; for other machines see
// authorizeJoinToken.
//
// A token is one line, `<worker>.<secret>`, in the file tokens/<worker>, where <worker> is the name in subject form
// (wire.EscapeToken), or readerUser. The file is authoritative: it is read at every connect, so rotating or deleting a token
// takes effect at once, and disconnectRevoked closes the connections that used the old one.
//
// Check is called by the server from many goroutines.
type auth struct {
	dir         string // the tokens
	prefix      string
	oldPrefixes []string            // prefixes that workers of earlier masters still use
	stream      string              // "" in direct delivery
	onConnect   func(worker string) // called with the name of each authenticated worker, before it can publish
	keys        join.KeyStore
	listenAddr  atomic.Pointer[net.TCPAddr] // on which the server listens

	knownTokens sync.Map // tokens by worker, only for restore

	filesMu sync.Mutex      // held while token files are created or removed
	issued  map[string]bool // by this master, to workers that have not exited since

	mu       sync.Mutex
	sessions map[uint64]session // by the server's client id
}

// session is an authenticated connection and its credential.
type session struct {
	worker    string // as in the subject, or readerUser
	tokenHash [sha256.Size]byte

	credential string // of a join token; worker is then join.CredentialPrefix
}

func newAuth(dir, prefix string) *auth {
	return &auth{dir: dir, prefix: prefix, onConnect: func(string) {}, issued: map[string]bool{}, sessions: map[uint64]session{}}
}

// Check implements server.Authentication.
func (a *auth) Check(c server.ClientAuthentication) bool {
	// An in-process connection is a net.Pipe; nothing from outside can be one.
	if addr := c.RemoteAddress(); addr != nil && addr.Network() == "pipe" {
		c.RegisterUser(&server.User{Username: "master"})
		return true
	}
	given := c.GetOpts().Token
	if strings.HasPrefix(given, join.CredentialPrefix+".") {
		return a.authorizeJoinToken(c, given)
	}
	worker, ok := workerOfToken(given)
	if !ok || !a.isLocal(c.RemoteAddress()) {
		return false
	}
	want, err := a.readToken(worker)
	if err != nil {
		return false
	}
	// Hashes, so that the comparison takes the same time whatever the lengths.
	sum, wantSum := sha256.Sum256([]byte(given)), sha256.Sum256([]byte(want))
	if subtle.ConstantTimeCompare(sum[:], wantSum[:]) != 1 {
		return false
	}
	a.knownTokens.Store(worker, want)
	if worker == readerUser {
		c.RegisterUser(&server.User{Username: "reader", Permissions: readerPermissions(a.prefix, a.stream)})
	} else {
		name, err := wire.UnescapeToken(worker)
		if err != nil {
			return false
		}
		// Its app and prefix are those of the master that started it.
		own := []string{a.prefix + ".*." + worker}
		for _, prefix := range a.oldPrefixes {
			own = append(own, prefix+".*."+worker)
		}
		a.onConnect(name)
		a.touch(worker, time.Now())
		c.RegisterUser(&server.User{
			Username: "worker " + worker,
			Permissions: &server.Permissions{
				Publish:   &server.SubjectPermission{Allow: own},
				Subscribe: &server.SubjectPermission{Allow: []string{inboxPrefix(worker) + ".>", wire.LevelsSubject(a.prefix)}},
			},
		})
	}
	a.mu.Lock()
	a.sessions[c.GetID()] = session{worker: worker, tokenHash: sum}
	a.mu.Unlock()
	return true
}

// inboxPrefix is the prefix of the subjects on which a worker awaits acknowledgements, and a reader its replies.
func inboxPrefix(worker string) string { return "_INBOX_" + worker }

// workerOfToken returns the worker that a token claims to belong to, in subject form, or readerUser.
func workerOfToken(token string) (string, bool) {
	worker, secret, ok := strings.Cut(token, ".")
	if !ok || secret == "" {
		return "", false
	}
	if worker == readerUser {
		return worker, true
	}
	name, err := wire.UnescapeToken(worker)
	if err != nil || wire.EscapeToken(name) != worker {
		return "", false
	}
	return worker, true
}

// readToken returns the worker's current token from disk. worker comes from workerOfToken or wire.EscapeToken: no such name can lead
// out of the directory.
func (a *auth) readToken(worker string) (string, error) {
	b, err := os.ReadFile(filepath.Join(a.dir, worker))
	if err != nil {
		return "", fmt.Errorf("read token: %w", err)
	}
	return string(bytes.TrimSpace(b)), nil
}

// issue returns the path of the worker's token file, which it creates if there is
// none. An existing one is kept: workers of a master that was killed still use it.
func (a *auth) issue(name string) (string, error) { return a.issueEscaped(wire.EscapeToken(name)) }

// issueEscaped is issue for a worker in subject form, or readerUser.
func (a *auth) issueEscaped(worker string) (string, error) {
	a.filesMu.Lock()
	defer a.filesMu.Unlock()
	a.issued[worker] = true
	path := filepath.Join(a.dir, worker)
	token, err := a.readToken(worker)
	switch {
	case err == nil:
		if owner, ok := workerOfToken(token); ok && owner == worker {
			a.knownTokens.Store(worker, token)
			a.touch(worker, time.Now())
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
	a.knownTokens.Store(worker, token)
	return path, nil
}

// disconnectRevoked ends the connections whose token is no longer the one in the file.
func (a *auth) disconnectRevoked(srv *server.Server) {
	a.mu.Lock()
	open := make(map[uint64]session, len(a.sessions))
	for id, s := range a.sessions {
		if srv.GetClient(id) == nil {
			delete(a.sessions, id)
			continue
		}
		open[id] = s
	}
	a.mu.Unlock()

	revoked := map[string]bool{} // by credential, which many connections share
	for id, s := range open {
		if s.worker == join.CredentialPrefix {
			if _, checked := revoked[s.credential]; !checked {
				_, err := a.keys.Authenticate(s.credential, a.prefix)
				revoked[s.credential] = errors.Is(err, join.ErrRefused)
			}
			if revoked[s.credential] {
				_ = srv.DisconnectClientByID(id)
			}
			continue
		}
		token, err := a.readToken(s.worker)
		// Only a deleted file revokes the token: one that cannot be read
		// for a moment (too many descriptors) does not.
		gone := errors.Is(err, fs.ErrNotExist)
		if gone || err == nil && sha256.Sum256([]byte(token)) != s.tokenHash {
			a.knownTokens.Delete(s.worker)
			_ = srv.DisconnectClientByID(id) // an error means that it is gone already
		}
	}
}

// readerUser takes the place of a worker's name for clients that read the log. No worker's name in a subject contains "="
// (wire.EscapeToken), so the two cannot collide.
const readerUser = "=reader"

// readerPermissions let a consumer listen, read the stream if there is one, and change nothing but its own position in it.
// It may not publish in a worker's name.
func readerPermissions(prefix, stream string) *server.Permissions {
	publish := &server.SubjectPermission{Deny: []string{">"}}
	if stream != "" {
		publish = &server.SubjectPermission{Allow: []string{
			"$JS.API.INFO",
			"$JS.API.STREAM.INFO." + stream,
			"$JS.API.STREAM.MSG.GET." + stream,
			"$JS.API.DIRECT.GET." + stream,
			"$JS.API.DIRECT.GET." + stream + ".>",
			"$JS.API.CONSUMER.CREATE." + stream + ".>",
			"$JS.API.CONSUMER.INFO." + stream + ".>",
			"$JS.API.CONSUMER.DELETE." + stream + ".>",
			"$JS.API.CONSUMER.RESET." + stream + ".>",
			"$JS.API.CONSUMER.MSG.NEXT." + stream + ".>",
			"$JS.ACK." + stream + ".>",
			"$JS.FC." + stream + ".>",
			// From nats-server 2.16 on, a domain and an account hash precede the stream; see deploy/nats/nats.conf.
			"$JS.ACK.*.*." + stream + ".*.*.*.*.*.>",
			"$JS.FC.*.*." + stream + ".>",
		}}
	}
	return &server.Permissions{
		Publish:   publish,
		Subscribe: &server.SubjectPermission{Allow: []string{prefix + ".>", inboxPrefix(readerUser) + ".>"}},
	}
}

// Worker names such as trial-4711 are never reused, and each leaves a token file. An unused token is removed after
// tokenTTL, or after excessTokenTTL if there are more than maxIdleTokens of them. A file's time is that of its last use.
const (
	tokenTTL        = 7 * 24 * time.Hour
	excessTokenTTL  = time.Hour
	maxIdleTokens   = 1000
	tokenSweepEvery = 10 * time.Minute
)

// touch records that a token is in use. If that fails it is removed early, and WorkerEnv creates another.
func (a *auth) touch(worker string, now time.Time) {
	_ = os.Chtimes(filepath.Join(a.dir, worker), now, now)
}

// release records that the process for which a token was issued has ended.
func (a *auth) release(name string) {
	a.filesMu.Lock()
	defer a.filesMu.Unlock()
	delete(a.issued, wire.EscapeToken(name))
	a.touch(wire.EscapeToken(name), time.Now())
}

// sweep removes old tokens. It keeps those of the running workers, of connections, and of processes that have not
// exited since this master issued their token: they may be waiting in a batch queue.
func (a *auth) sweep(running []string, now time.Time) {
	used := map[string]bool{readerUser: true}
	for _, name := range running {
		used[wire.EscapeToken(name)] = true
	}
	a.mu.Lock()
	for _, s := range a.sessions {
		used[s.worker] = true
	}
	a.mu.Unlock()

	a.filesMu.Lock()
	defer a.filesMu.Unlock()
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
		if age := now.Sub(info.ModTime()); age > tokenTTL || i >= maxIdleTokens && age > excessTokenTTL {
			a.knownTokens.Delete(info.Name())
			_ = os.Remove(filepath.Join(a.dir, info.Name()))
		}
	}
}
