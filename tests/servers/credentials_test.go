//go:build integration && unix

package servers

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/jwt/v2"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An authMethod is one way to authenticate. Its credentials have generations, counted from 0. A server accepts exactly one.
type authMethod struct {
	name string
	// server returns the configuration of a server that accepts generation g.
	server func(t *testing.T, g int) string
	// client writes generation g to the client's credential files, whose paths never change.
	client func(t *testing.T, g int)
	env    []string
	// refusal is the error that a client with the wrong generation reports.
	refusal string
	secrets []string
}

// A password or certificate is wrong at first and then corrected. Later it is rotated, first at the server and then at the
// clients. The collector and the worker report the problem, keep retrying, and reload the files by themselves. Nothing
// logged in the meantime is lost. Tokens and nkeys are tested in internal/broker/natsconn.
func TestCredentialsAreCorrectedAndRotated(t *testing.T) {
	t.Parallel()
	for _, make := range []func(*testing.T) authMethod{userPassword, clientCertificate} {
		k := make(t)
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			config := write(t, filepath.Join(t.TempDir(), "server.conf"), k.server(t, 1))
			k.client(t, 0)
			s := newDeployment(t, harness.StartServer(t, harness.ServerSpec{Args: []string{"-c", config}}), k.env...)
			worker := s.worker("w1", harness.WorkerSpec{}, k.env...)
			worker.Log(500)
			awaitStderr(t, s.collector, k.refusal)
			awaitStderr(t, worker.Process, k.refusal)
			k.client(t, 1)
			awaitStderr(t, s.collector, "collecting")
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

// A user JWT expires while in use. The server closes the connection and gives the reason, and the clients load a new JWT
// from the same file.
//
// A JWT that has already expired at connect time gets only the generic refusal. So the test issues it once both programs are
// running and retrying at least once a second.
func TestExpiredCreds(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	o := newOperator(t, 1)
	server := harness.StartServer(t, harness.ServerSpec{Config: o.config()})
	file := filepath.Join(t.TempDir(), "user.creds")
	env := []string{"LOGBRAID_NATS_CREDS=" + file}
	others := newOperator(t, 2).user(t, nil)
	write(t, file, others)
	secrets := secretsOf(others)
	s := newDeployment(t, server, env...)
	worker := s.worker("w1", harness.WorkerSpec{}, env...)
	awaitStderr(t, s.collector, "the NATS server refuses the credentials")
	awaitStderr(t, worker.Process, "the NATS server refuses the credentials")
	short := o.user(t, func(c *jwt.UserClaims) { c.Expires = time.Now().Add(20 * time.Second).Unix() })
	write(t, file, short)
	secrets = append(secrets, secretsOf(short)...)
	awaitStderr(t, s.collector, "the credentials have expired")
	awaitStderr(t, worker.Process, "the credentials have expired")
	worker.Log(500)
	second := o.user(t, nil)
	write(t, file, second)
	secrets = append(secrets, secretsOf(second)...)
	s.end(secrets, worker)
}

// A worker's credentials come from a scoped signing key, which binds each user to its name. The worker needs no entry in the
// server's configuration, and cannot publish under another name.
func TestScopedCreds(t *testing.T) {
	t.Parallel()
	o := newOperator(t, 1)
	secrets := t.TempDir()
	all := write(t, filepath.Join(secrets, "collector.creds"), o.user(t, nil))
	w7 := write(t, filepath.Join(secrets, "w7.creds"), o.worker(t, "w7"))
	s := newDeployment(t, harness.StartServer(t, harness.ServerSpec{Config: o.config()}), "LOGBRAID_NATS_CREDS="+all)
	awaitStderr(t, s.collector, "collecting")
	env := []string{"LOGBRAID_NATS_CREDS=" + w7, "LOGBRAID_NATS_INBOX=_INBOX.w7"}
	honest := s.worker("w7", harness.WorkerSpec{Records: 500}, env...)
	liar := s.impostor("w8", env...)
	awaitStderr(t, liar.Process, `does not permit this user to publish to \"logs.etl.w8\"`)
	s.finishImpostor(liar)
	s.end(nil, honest)
}

// secret returns a generation's secret, long enough not to appear anywhere by chance.
func secret(g int) string { return fmt.Sprintf("s3cr3t-of-generation-%d-7Hq", g) }

func userPassword(t *testing.T) authMethod {
	file := filepath.Join(t.TempDir(), "password")
	return authMethod{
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
	// Replace the file by rename, as credential rotation should, so that a reader sees either the old or the new content.
	testutil.WriteFile(t, path+".new", text)
	testutil.Must(t, os.Rename(path+".new", path))
	return path
}
