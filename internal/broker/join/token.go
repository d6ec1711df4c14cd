// Package join lets a worker on another machine connect to an embedded master, using one token that holds the master's
// address, the fingerprint of its key, and a secret.
//
//	token.go      the token's format, and the worker's check of the server
//	keys.go       what the master keeps: certificate, signing key, current token
//	jobs.go       the tokens of jobs that share its directory
//	host.go       whether a process is on the master's machine, and that machine's addresses
//	bufferdir.go  where a worker buffers by default
package join

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/textfile"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// InboxPrefix is the prefix of the subjects on which joined workers get their acknowledgements.
const InboxPrefix = "_INBOX_" + CredentialPrefix

// CredentialPrefix is the prefix of a joined worker's credential. A worker's name in a subject never contains "=".
const CredentialPrefix = "=join"

// version is the first field of a token.
const version = "logbraid1"

// A Token is written as one word:
//
//	logbraid1/ADDRESS[+ADDRESS...]/PREFIX/STREAM/APP/FINGERPRINT/SECRET
//
// Names are escaped as in subjects. A token contains no comma, because Slurm's --export would split it there.
type Token struct {
	Addresses           []string // host:port, tried in order
	Prefix, Stream, App string
	Fingerprint         string // SHA-256 of the server's public key, in hex
	Secret              string // see KeyStore.sign
}

// Encode returns the token's text, secret included.
func (t Token) Encode() string {
	return strings.Join([]string{
		version,
		strings.Join(t.Addresses, "+"),
		wire.EscapeToken(t.Prefix),
		wire.EscapeToken(t.Stream),
		wire.EscapeToken(t.App),
		t.Fingerprint,
		t.Secret,
	}, "/")
}

var errDamaged = errors.New(
	program.RewriteCommands(`the join token is truncated or damaged: copy the whole line that "logbraid join-token" prints`))

// Parse parses a token, ignoring surrounding white space, quotes and a byte order mark. Errors never quote the text.
func Parse(text string) (Token, error) {
	parts := strings.Split(strings.Trim(text, " \t\r\n\"'\ufeff"), "/")
	switch {
	case !strings.HasPrefix(parts[0], "logbraid"):
		return Token{}, errors.New(program.RewriteCommands(
			`not a join token: run "logbraid join-token" on the master's machine; a file's path belongs in LOGBRAID_JOIN_FILE`))
	case parts[0] != version:
		return Token{}, errors.New("the join token is from a newer version of logbraid: upgrade this worker")
	case len(parts) != 7 || !isHex(parts[5], sha256.Size) || !isHex(parts[6], secretSize):
		return Token{}, errDamaged
	}
	t := Token{Addresses: strings.Split(parts[1], "+"), Fingerprint: parts[5], Secret: parts[6]}
	for i, name := range []*string{&t.Prefix, &t.Stream, &t.App} {
		var err error
		*name, err = wire.UnescapeToken(parts[2+i])
		if err != nil || *name == "" {
			return Token{}, errDamaged
		}
	}
	for _, address := range t.Addresses {
		if CheckAddress(address) != nil {
			return Token{}, errDamaged
		}
	}
	return t, nil
}

// CheckAddress returns an error unless address is a HOST:PORT that a worker could dial.
func CheckAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	n, _ := strconv.Atoi(port)
	hasHost := err == nil && host != ""
	validPort := 1 <= n && n <= 65535
	if !hasHost || !validPort || strings.ContainsAny(address, "/+,@?#% \t\r\n") {
		return errors.New("not HOST:PORT")
	}
	return nil
}

func isHex(text string, size int) bool {
	b, err := hex.DecodeString(text)
	return err == nil && len(b) == size
}

// ReadToken parses text or, if that is empty, the file.
func ReadToken(text, file string) (Token, error) {
	if text == "" {
		saved, err := textfile.Read(file)
		if err != nil {
			return Token{}, err
		}
		text = saved
	}
	return Parse(text)
}

// LogKey identifies the token's log in buffer files and directory names. It is the first 48 bits of the fingerprint, and 0 only
// for the zero Token. It guards against mix-ups; CheckServer compares the whole fingerprint.
func (t Token) LogKey() uint64 {
	if t.Fingerprint == "" {
		return 0
	}
	key, _ := strconv.ParseUint(t.Fingerprint[:12], 16, 64) // validated by Parse
	return max(key, 1)
}

// Credential returns the NATS token that the worker presents once it has verified the server.
func (t Token) Credential() string {
	return strings.Join([]string{CredentialPrefix, wire.EscapeToken(t.Prefix), wire.EscapeToken(t.App), t.Secret}, ".")
}

// CheckServer is a tls.Config.VerifyConnection callback. It aborts the handshake unless the server's key matches the token's
// fingerprint.
func (t Token) CheckServer(state tls.ConnectionState) error {
	if len(state.PeerCertificates) == 0 {
		return errors.New("the server has no certificate")
	}
	if got := fingerprint(state.PeerCertificates[0]); got != t.Fingerprint {
		return fmt.Errorf("the server's fingerprint %s is not the one in the join token, so nothing was sent: "+
			program.RewriteCommands(`it is another master, or its log directory is new; get a token with "logbraid join-token"`), got)
	}
	return nil
}

func fingerprint(cert *x509.Certificate) string {
	sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(sum[:])
}
