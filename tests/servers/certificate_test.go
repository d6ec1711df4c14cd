//go:build integration && unix

package servers

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

// body returns the second line of a PEM text, which is enough to identify it.
func body(text string) string { return strings.Split(text, "\n")[1] }

// tlsConfig returns a server configuration with a certificate for host. If clients is not nil, the server requires client
// certificates from that authority.
func tlsConfig(t *testing.T, own, clients *authority.Authority, host string) string {
	t.Helper()
	dir := t.TempDir()
	cert, key := own.Issue(t, host)
	text := fmt.Sprintf("tls {\n cert_file: %q\n key_file: %q\n timeout: 5\n", write(t, filepath.Join(dir, "cert.pem"), cert), write(t, filepath.Join(dir, "key.pem"), key))
	if clients != nil {
		text += fmt.Sprintf(" ca_file: %q\n verify: true\n", write(t, filepath.Join(dir, "ca.pem"), clients.PEM))
	}
	return text + "}\n"
}

// clientCertificate is mutual TLS. Each generation has a different authority, and the server trusts only one.
func clientCertificate(t *testing.T) authMethod {
	dir := t.TempDir()
	server := authority.New(t, "server")
	ca := write(t, filepath.Join(dir, "ca.pem"), server.PEM)
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	authorities := []*authority.Authority{authority.New(t, "zero"), authority.New(t, "one"), authority.New(t, "two")}
	var certs, keys, secrets []string
	for _, a := range authorities {
		cert, key := a.Issue(t, "")
		certs, keys, secrets = append(certs, cert), append(keys, key), append(secrets, body(key))
	}
	return authMethod{
		name:   "mutual TLS",
		server: func(t *testing.T, g int) string { return tlsConfig(t, server, authorities[g], "127.0.0.1") },
		client: func(t *testing.T, g int) {
			write(t, certFile, certs[g])
			write(t, keyFile, keys[g])
		},
		env: []string{"LOGBRAID_NATS_CA=" + ca, "LOGBRAID_NATS_CERT=" + certFile, "LOGBRAID_NATS_KEY=" + keyFile},

		refusal: "the NATS server does not accept our certificate", secrets: secrets,
	}
}

// The server's certificate is from the right authority but for another host; or the server requires a client certificate and
// the client has none.
func TestMismatchedCertificateIsRejected(t *testing.T) {
	t.Parallel()
	a := authority.New(t, "authority")
	ca := write(t, filepath.Join(t.TempDir(), "ca.pem"), a.PEM)
	for _, tt := range []struct {
		name, host string
		clients    *authority.Authority
		say        string
	}{
		{"another host", "nats.example.com", nil, "the NATS server's certificate is not accepted"},
		{"none of our own", "127.0.0.1", a, "the NATS server does not accept our certificate"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := &deployment{t: t, server: harness.StartServer(t, harness.ServerSpec{Config: tlsConfig(t, a, tt.clients, tt.host)})}
			w := s.impostor("w1", "LOGBRAID_NATS_CA="+ca)
			awaitStderr(t, w.Process, tt.say)
			s.finishImpostor(w)
		})
	}
}

// The shipped tls.conf: roles and mutual TLS together.
func TestNATSRolesOverTLS(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := authority.New(t, "authority")
	file := func(name, text string) string { return write(t, filepath.Join(dir, name), text) }
	serverCert, serverKey := a.Issue(t, "127.0.0.1")
	clientCert, clientKey := a.Issue(t, "")
	server := startRoles(t, "tls.conf", harness.Env("NATS_TLS_CERT="+strconv.Quote(file("server.pem", serverCert)),
		"NATS_TLS_KEY="+strconv.Quote(file("server-key.pem", serverKey)), "NATS_TLS_CA="+strconv.Quote(file("ca.pem", a.PEM))))
	env := []string{"LOGBRAID_NATS_CA=" + filepath.Join(dir, "ca.pem"),
		"LOGBRAID_NATS_CERT=" + file("client.pem", clientCert), "LOGBRAID_NATS_KEY=" + file("client-key.pem", clientKey)}
	s := newDeployment(t, server, append(user("collector", collectorPassword), env...)...)
	w := s.worker("w1", harness.WorkerSpec{Records: 1_000}, append(user("w1", w1Password), env...)...)
	s.end([]string{collectorPassword, w1Password, body(clientKey), body(serverKey)}, w)
}
