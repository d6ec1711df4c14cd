//go:build unix

package auth

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/jwt/v2"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// A kind is one way to say who one is. Generations of it count from 0; a server takes one of them, and no other.
type kind struct {
	name string
	// server is the configuration of a server that takes generation g.
	server func(t *testing.T, g int) string
	// client puts generation g where the client looks for it: always the same files.
	client func(t *testing.T, g int)
	env    []string
	// refusal is what a client says that comes with another generation.
	refusal string
	secrets []string
}

// A password, and a certificate: wrong at first, then put right; then rotated at the server, and after that at the clients. Collector
// and worker say what is wrong, try on, and take up the new files by themselves; nothing that was logged meanwhile is lost. (Tokens and nkeys are
// tested in internal/broker/natsconn.)
func TestCredentials(t *testing.T) {
	t.Parallel()
	for _, make := range []func(*testing.T) kind{password, clientCertificate} {
		k := make(t)
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			config := write(t, filepath.Join(t.TempDir(), "server.conf"), k.server(t, 1))
			k.client(t, 0)
			s := newSite(t, harness.StartServer(t, harness.ServerSpec{Args: []string{"-c", config}}), k.env...)
			worker := s.worker("w1", harness.WorkerSpec{}, k.env...)
			worker.Log(500)
			says(t, s.collector, k.refusal)
			says(t, worker.Process, k.refusal)
			k.client(t, 1)
			says(t, s.collector, "collecting")
			worker.Flush()

			refusals := func() int { return strings.Count(s.collector.Stderr(), k.refusal) }
			before := refusals()
			s.server.Stop()
			write(t, config, k.server(t, 2))
			s.server.Restart()
			worker.Log(500)
			harness.Until(t, "another refusal", func() bool { return refusals() > before })
			k.client(t, 2)
			s.end(k.secrets, worker)
		})
	}
}

// A user JWT that expires while it is in use: the server ends the connection, and says why; a new one in the same file is taken up.
// Who comes with one that has expired already is refused like anybody else. So it lives from when both programs are there, and try
// again once a second at least; where one was too slow all the same, it gets another.
func TestExpiredCreds(t *testing.T) {
	t.Parallel()
	o := newOperator(t, 1)
	server := harness.StartServer(t, harness.ServerSpec{Config: o.config()})
	file := filepath.Join(t.TempDir(), "user.creds")
	env := []string{"LOGBRAID_NATS_CREDS=" + file}
	others := newOperator(t, 2).user(t, nil)
	write(t, file, others)
	secrets := secretsOf(others)
	s := newSite(t, server, env...)
	worker := s.worker("w1", harness.WorkerSpec{}, env...)
	says(t, s.collector, "the NATS server refuses the credentials")
	says(t, worker.Process, "the NATS server refuses the credentials")
	const life = 5 * time.Second
	var expires time.Time
	harness.Until(t, "both to say that the credentials have expired", func() bool {
		if time.Since(expires) > life {
			expires = time.Now().Add(life)
			short := o.user(t, func(c *jwt.UserClaims) { c.Expires = expires.Unix() })
			write(t, file, short)
			secrets = append(secrets, secretsOf(short)...)
		}
		const expired = "the credentials have expired"
		return strings.Contains(s.collector.Stderr(), expired) && strings.Contains(worker.Stderr(), expired)
	})
	worker.Log(500)
	second := o.user(t, nil)
	write(t, file, second)
	secrets = append(secrets, secretsOf(second)...)
	s.end(secrets, worker)
}

// A worker with credentials of its own, made from a signing key that binds each user to its name: no line in the server's
// configuration for it, and it can publish as nobody else.
func TestScopedCreds(t *testing.T) {
	t.Parallel()
	o := newOperator(t, 1)
	secrets := t.TempDir()
	all := write(t, filepath.Join(secrets, "collector.creds"), o.user(t, nil))
	w7 := write(t, filepath.Join(secrets, "w7.creds"), o.worker(t, "w7"))
	s := newSite(t, harness.StartServer(t, harness.ServerSpec{Config: o.config()}), "LOGBRAID_NATS_CREDS="+all)
	says(t, s.collector, "collecting")
	env := []string{"LOGBRAID_NATS_CREDS=" + w7, "LOGBRAID_NATS_INBOX=_INBOX.w7"}
	honest := s.worker("w7", harness.WorkerSpec{Records: 500}, env...)
	liar := s.impostor("w8", env...)
	says(t, liar.Process, `does not permit this user to publish to \"logs.etl.w8\"`)
	s.unheard(liar)
	s.end(nil, honest)
}

// secret is a generation's secret, long enough to be found nowhere by chance.
func secret(g int) string { return fmt.Sprintf("s3cr3t-of-generation-%d-7Hq", g) }

func password(t *testing.T) kind {
	file := filepath.Join(t.TempDir(), "password")
	return kind{
		name: "user and password",
		server: func(t *testing.T, g int) string {
			return fmt.Sprintf("authorization { user: all, password: %q }", secret(g))
		},
		client: func(t *testing.T, g int) { write(t, file, secret(g)+"\n") },
		env:    []string{"LOGBRAID_NATS_USER=all", "LOGBRAID_NATS_PASSWORD_FILE=" + file},

		refusal: "the NATS server refuses the credentials", secrets: []string{"of-generation-"},
	}
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	// By rename, as whoever rotates a file in use should: a reader finds the old one or the new one.
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
	return path
}
