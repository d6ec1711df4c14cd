package natsconn

import (
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestSavedKeysReplaceDeletedFiles(t *testing.T) {
	ca := authority.New(t, "ca")
	cert, key := ca.Issue(t, "127.0.0.1")
	user := testutil.Value(nkeys.CreateUser())
	s := natsserver.Start(t, func(o *server.Options) {
		serverTLS(t, ca)(o)
		o.TLSConfig.ClientAuth = tls.RequireAnyClientCert
		o.Nkeys = []*server.NkeyUser{{Nkey: testutil.Value(user.PublicKey())}}
	})
	t.Chdir(t.TempDir())
	cfg := Config{URL: s.ClientURL(), CA: "ca", Cert: "cert", Key: "key", NKey: "seed"}
	files := map[string]string{cfg.CA: ca.PEM, cfg.Cert: cert, cfg.Key: key, cfg.NKey: string(testutil.Value(user.Seed()))}
	for path, text := range files {
		testutil.WriteFile(t, path, text)
	}
	saved := WithSavedKeys(cfg)
	for path := range files {
		testutil.Must(t, os.Remove(path))
	}

	testutil.Must(t, Problems(saved).Err())
	connect(t, WithAbsolutePaths(saved))

	if Problems(cfg).Err() == nil {
		t.Error("the deleted files pass validation in a configuration that has not saved them")
	}
	if printed := fmt.Sprintf("%+v", saved); strings.Contains(printed, files[cfg.NKey]) {
		t.Errorf("the printed configuration shows the seed: %s", printed)
	}
}
