package natsconn

import (
	"testing"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestCredentialFileIsFoundAfterChdir(t *testing.T) {
	s, err := server.NewServer(&server.Options{Host: "127.0.0.1", Port: -1, Authorization: "secret", NoSigs: true})
	testutil.Must(t, err)
	s.Start()
	defer s.Shutdown()
	t.Chdir(t.TempDir())
	nc, _ := connect(t, Config{URL: s.ClientURL(), TokenFile: write(t, "token", "secret")})
	t.Chdir(t.TempDir())
	if token := nc.Opts.TokenHandler(); token != "secret" {
		t.Errorf("the next attempt has the token %q", token)
	}
}
