package join

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// Jobs that share a directory have one key, and a token file for each app. A takeover updates the address in those
// files. A printed token cannot be updated, so it also lists the addresses at which the other jobs' masters would listen
// after a takeover. Keeping the first job's address instead would open a port that the second job did not ask for.

// secretSize is the length of a token's secret in bytes.
const secretSize = 16

// ErrNotListening is returned if the directory's last master accepted no workers from other machines.
var ErrNotListening = errors.New(
	"the master accepts no workers from other machines: start it with --listen HOST:PORT (LOGBRAID_LISTEN, Config.Listen)")

// ErrRefused is returned by [KeyStore.Authenticate] for a credential that is revoked or was never valid.
var ErrRefused = errors.New("the join token is not valid")

// KeyStore manages the files that a master needs for joining. They are all 0600, in a subdirectory of its state directory:
//
//	server.pem  the certificate and its private key
//	key         signs secrets; replacing it revokes every token
//	token       the current token; missing if the last master did not listen
//	host        the machine of that master, see machine.LoopbackID
//	apps/       the current token of each app that has had a job here
//	standbys/   the app and addresses of each job that may take over
//
// A secret is the HMAC of prefix and app. The master therefore needs no list of tokens, and a token from an earlier start
// stays valid for its app.
type KeyStore struct{ dir string }

// KeyStoreIn returns the keys of the master with this state directory.
func KeyStoreIn(state string) KeyStore { return KeyStore{filepath.Join(state, "join")} }

func (k KeyStore) path(name string) string { return filepath.Join(k.dir, name) }

// TokenFile returns the path of the current token.
func (k KeyStore) TokenFile() string { return k.path("token") }

// EnsureCertificate returns the server's certificate, creating it on first use. Only the holder of the directory's lock may call
// it.
func (k KeyStore) EnsureCertificate() (tls.Certificate, error) {
	text, err := k.readOrCreate("server.pem", newCertificate)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("load the server's certificate: %w", err)
	}
	cert, err := tls.X509KeyPair(text, text)
	if err == nil {
		cert.Leaf, err = x509.ParseCertificate(cert.Certificate[0])
	}
	if err != nil {
		return cert, fmt.Errorf("load the server's certificate: %w; restore %s, or delete it and give the workers a new join token",
			err, k.path("server.pem"))
	}
	return cert, nil
}

// HasIssued reports whether a master with these keys issued t, even if the last master did not listen.
func (k KeyStore) HasIssued(t Token) bool {
	if _, err := os.Stat(k.path("server.pem")); err != nil { // EnsureCertificate would create it
		return false
	}
	cert, err := k.EnsureCertificate()
	return err == nil && t.Fingerprint == fingerprint(cert.Leaf)
}

// readOrCreate reads a file, creating it first if it is missing.
func (k KeyStore) readOrCreate(name string, create func() ([]byte, error)) ([]byte, error) {
	text, err := filesystem.ReadFile(k.path(name))
	if !errors.Is(err, fs.ErrNotExist) {
		return text, err
	}
	if err := filesystem.MkdirAll(k.dir, 0o700); err != nil {
		return nil, err
	}
	text, err = create()
	if err != nil {
		return nil, err
	}
	return text, statefile.SaveText(k.path(name), string(text))
}

// newCertificate returns a certificate that names no host and never expires (RFC 5280, 4.1.2.5). Workers check only its key.
func newCertificate() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "logbraid master"},
		NotBefore: time.Now(), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})
	return append(certPEM, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), err
}

func newKey() ([]byte, error) { return []byte(rand.Text() + rand.Text() + "\n"), nil }

// Issue adds the fingerprint and secret to t, saves it as the current token, and records this machine as the master's.
func (k KeyStore) Issue(t Token) error {
	cert, err := k.EnsureCertificate()
	if err != nil {
		return err
	}
	t.Fingerprint = fingerprint(cert.Leaf)
	_, err = k.readOrCreate("key", newKey)
	if err == nil {
		err = errors.Join(statefile.SaveText(k.path("host"), hostFileText()), k.saveToken(t))
	}
	if err != nil {
		return fmt.Errorf("issue join token: %w", err)
	}
	return nil
}

func (k KeyStore) saveToken(t Token) (err error) {
	t.Secret, err = k.sign(t.Prefix, t.App)
	if err != nil {
		return err
	}
	if err := statefile.SaveText(k.TokenFile(), t.Encode()+"\n"); err != nil {
		return err
	}
	return k.updateAppTokens(t)
}

func (k KeyStore) sign(prefix, app string) (string, error) {
	key, err := filesystem.ReadFile(k.path("key"))
	if err != nil {
		return "", err
	}
	if len(key) < sha256.Size {
		return "", fmt.Errorf(program.RewriteCommands(`%s is damaged; "logbraid join-token --revoke" replaces it`), k.path("key"))
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(wire.EscapeToken(prefix) + "." + wire.EscapeToken(app)))
	return hex.EncodeToString(mac.Sum(nil)[:secretSize]), nil
}

// RemoveToken removes the current token, to record that the master does not listen. Issued tokens work again once a master
// does.
func (k KeyStore) RemoveToken() error {
	if err := os.Remove(k.TokenFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("withdraw join token: %w", err)
	}
	return nil
}

// Token returns the current token, or ErrNotListening.
func (k KeyStore) Token() (Token, error) { return readIssued(k.TokenFile()) }

func readIssued(path string) (Token, error) {
	t, err := ReadToken("", path)
	if errors.Is(err, fs.ErrNotExist) {
		return t, ErrNotListening
	}
	return t, err
}

// RevokeAll invalidates every token, whether or not a master is running, and replaces the current ones.
func (k KeyStore) RevokeAll() error {
	key, _ := newKey()
	err := statefile.SaveText(k.path("key"), string(key))
	if errors.Is(err, fs.ErrNotExist) {
		return ErrNotListening
	}
	if t, tokenErr := k.Token(); err == nil && tokenErr == nil {
		err = k.saveToken(t)
	}
	if err != nil {
		return fmt.Errorf("revoke join tokens: %w", err)
	}
	return nil
}

// Authenticate returns the app for which a [Token.Credential] may publish under the prefix. An error other than ErrRefused means
// that the key cannot be read at the moment.
func (k KeyStore) Authenticate(credential, prefix string) (app string, err error) {
	parts := strings.Split(credential, ".")
	if len(parts) != 4 {
		return "", ErrRefused
	}
	want := Token{Prefix: prefix}
	want.App, err = wire.UnescapeToken(parts[2])
	if err != nil {
		return "", ErrRefused
	}
	want.Secret, err = k.sign(prefix, want.App)
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && !hmac.Equal([]byte(credential), []byte(want.Credential())):
		return "", ErrRefused
	case err != nil:
		return "", err
	}
	return want.App, nil
}
