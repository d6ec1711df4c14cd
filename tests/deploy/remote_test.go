//go:build integration && linux

package deploy

import (
	"crypto/tls"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func (image natsImage) installGenerateCert() {
	goroot := strings.TrimSpace(string(testutil.Value(exec.Command("go", "env", "GOROOT").Output())))
	testutil.Must(image.t, harness.Build(image.path("bin/generate_cert"), goroot+"/src/crypto/tls/generate_cert.go"))
}

// export returns a user's connection file, or the message and exit code of the refusal.
func (image natsImage) export(environ []string, user string) (file, refusal string) {
	return image.runScript(environ, "-c", `sh remote.sh "$0" || echo "exit $?" >&2`, user)
}

func TestRemotePortIsClosedByDefault(t *testing.T) {
	image := newNATSImage(t)
	image.runScript(nil, "passwords.sh")
	options := image.serverOptions([]string{"REMOTE_LISTEN=", "REMOTE_ADDRESS=logs.test:4223", "APPS=*"}, "nats.conf")
	if options.Websocket.Port != 0 {
		t.Errorf("got the WebSocket port %d, want none", options.Websocket.Port)
	}
	for _, user := range options.Users {
		if len(user.AllowedConnectionTypes) > 0 {
			t.Errorf("%s is restricted to %v", user.Username, user.AllowedConnectionTypes)
		}
	}
}

func TestRemotePortAdmitsOnlyExportedUsers(t *testing.T) {
	long.Costly(t)
	environ := []string{"REMOTE_LISTEN=127.0.0.1:4223", "OTLP_LISTEN=:4318", "APPS=etl"}
	image := newNATSImage(t)
	image.installGenerateCert()
	image.edit("nats.conf", "{ user: w1,", "{user: worker2, password: own}\n{ user: w1,")
	image.runScript(environ, "passwords.sh")
	options := image.serverOptions(environ, "nats.conf")
	if options.Websocket.HandshakeTimeout == 0 {
		t.Error("the port waits for a handshake without limit")
	}
	file, _ := image.export(environ, "worker")
	trust := nats.RootCAs(testutil.WriteFile(t, image.path("worker"), file))
	s := image.startServer(environ, "nats.conf").server // a second start, which must keep the certificate

	exported := map[string]bool{"worker": true, "analyst": true, "operator": true}
	for _, user := range options.Users {
		name := user.Username
		login := nats.UserInfo(name, user.Password)
		natsclient.Connect(t, s.ClientURL(), login)
		nc, err := natsclient.Dial(s.WebsocketURL(), trust, login)
		nc.Close()
		if (err == nil) != exported[name] { // a refusal can also arrive as a failed write
			t.Errorf("%s got the error %v; want a connection: %t", name, err, exported[name])
		}
		if file, _ := image.export(environ, name); strings.Contains(file, user.Password) != exported[name] {
			t.Errorf("%s got the file %q; want one: %t", name, file, exported[name])
		}
	}
}

func TestRemoteAddresses(t *testing.T) {
	long.Costly(t)
	image := newNATSImage(t)
	image.installGenerateCert()
	image.runScript(nil, "passwords.sh")
	for settings, host := range map[string]string{
		"REMOTE_LISTEN=127.0.0.2:4223":                     "127.0.0.2",
		"REMOTE_LISTEN=[::1]:4223":                         "[::1]",
		"REMOTE_LISTEN=4000 REMOTE_ADDRESS=logs.test:4223": "logs.test",
	} {
		environ := strings.Fields(settings)
		dir := image.path("data/remote-" + strings.Trim(host, "[]"))
		testutil.Must(t, os.MkdirAll(dir, 0o700))
		testutil.WriteFile(t, dir+"/key.pem", "") // as an interrupted start leaves it
		image.serverOptions(environ, "nats.conf")
		file, _ := image.export(environ, "worker")
		if !strings.Contains(file, "@"+host+":4223\n") || strings.Contains(file, "PRIVATE") {
			t.Errorf("%s: got %q, want the address and no key", settings, file)
		}
		pair, err := tls.X509KeyPair([]byte(file), []byte(testutil.ReadFile(t, dir+"/key.pem")))
		testutil.Must(t, err)
		testutil.Must(t, pair.Leaf.VerifyHostname(host))
	}
	for settings, want := range map[string]string{
		"":                           "is closed: put a line like REMOTE_LISTEN=",
		"REMOTE_LISTEN=0.0.0.0:4223": "cannot dial 0.0.0.0:4223: put a line like REMOTE_ADDRESS=",
		"REMOTE_LISTEN=[::]:4223":    "cannot dial [::]:4223",
		"REMOTE_LISTEN=4223":         "4223 is not HOST:PORT",
		"REMOTE_LISTEN=4223 REMOTE_ADDRESS=logs.test":            "logs.test is not HOST:PORT",
		"REMOTE_LISTEN=4223 REMOTE_ADDRESS=wss://logs.test:4223": "is not HOST:PORT",
	} {
		environ := strings.Fields(settings)
		image.serverOptions(environ, "nats.conf") // local logging goes on
		file, refusal := image.export(environ, "worker")
		if file != "" || !strings.Contains(refusal, want) || !strings.HasSuffix(refusal, "exit 2\n") {
			t.Errorf("%s: got the file %q and %q, want only %q and exit 2", settings, file, refusal, want)
		}
	}
}

func TestClusterExportsNoConnectionFile(t *testing.T) {
	file, refusal := newNATSImage(t).export([]string{"PEERS=nats1 nats2"}, "worker")
	if file != "" || !strings.Contains(refusal, "the cluster has no port") {
		t.Errorf("got the file %q and %q, want a refusal that names the cluster", file, refusal)
	}
}
