package server

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// authServer is a server with its auth, and no collector.
type authServer struct {
	t      *testing.T
	tokens *Tokens
	*Server
}

func testServer(a *Tokens, port int, fallback bool) (*Server, error) {
	b := New(Options{
		Port: port, AnyPortIfTaken: fallback, Prefix: "logs", Tokens: a,
		PublishAddress: func(*net.TCPAddr, string) (io.Closer, error) { return io.NopCloser(nil), nil },
		OnStartError:   func(error) {},
		OnConnect:      func(string) {},
	})
	return b, b.start()
}

func newAuthServer(t *testing.T) authServer {
	t.Helper()
	a := NewTokens(t.TempDir())
	b, err := testServer(a, 0, true)
	testutil.Must(t, err)
	t.Cleanup(b.Stop)
	return authServer{t: t, tokens: a, Server: b}
}

func (g authServer) token(worker string) string {
	g.t.Helper()
	if _, err := g.tokens.Issue(worker); err != nil {
		g.t.Fatal(err)
	}
	token, err := g.tokens.read(wire.EscapeToken(worker))
	testutil.Must(g.t, err)
	return token
}

// connect dials as the worker. Later permission errors from the server arrive on the channel.
func (g authServer) connect(worker, token string) (*nats.Conn, <-chan error) {
	g.t.Helper()
	refused := make(chan error, 16)
	nc, err := natsclient.Dial(g.URL(), nats.Token(token),
		nats.CustomInboxPrefix(InboxPrefix(wire.EscapeToken(worker))), nats.NoReconnect(),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { refused <- err }),
		nats.ClosedHandler(func(*nats.Conn) { refused <- nats.ErrConnectionClosed }))
	if err != nil {
		g.t.Fatalf("connect as %s: %v", worker, err)
	}
	g.t.Cleanup(nc.Close)
	return nc, refused
}

func (g authServer) master() *nats.Conn {
	g.t.Helper()
	nc := natsclient.Connect(g.t, "", nats.InProcessServer(g.srv))
	return nc
}

func await(t *testing.T, ch <-chan error, want error) {
	t.Helper()
	select {
	case err := <-ch:
		if !errors.Is(err, want) {
			t.Fatalf("got %v, want %v", err, want)
		}
	case <-time.After(testutil.Timeout):
		t.Fatalf("timed out, want %v", want)
	}
}

func TestWorkerMayPublishOnlyToOwnSubject(t *testing.T) {
	g := newAuthServer(t)
	master := g.master()
	sub, err := master.SubscribeSync("logs.>")
	testutil.Must(t, err)
	testutil.Must(t, natsclient.Flush(master))

	for _, name := range []string{"w1", "host.example/3 *>", "ü"} {
		nc, refused := g.connect(name, g.token(name))
		for _, other := range []string{
			wire.Subject("logs", "etl", "w2"),
			"logs.etl", "elsewhere", "$SYS.REQ.SERVER.PING", "$JS.API.INFO", "$JS.API.STREAM.PURGE.LOGS", "$JS.API.CONSUMER.CREATE.LOGS",
			InboxPrefix("w2") + ".forged",
		} {
			testutil.Must(t, nc.Publish(other, []byte("forged")))
			await(t, refused, nats.ErrPermissionViolation)
		}
		own := wire.Subject("logs", "etl", name)
		testutil.Must(t, nc.Publish(own, []byte("mine")))
		msg, err := sub.NextMsg(testutil.Timeout)
		if err != nil {
			t.Fatalf("%s: %v", own, err)
		}
		if msg.Subject != own || string(msg.Data) != "mine" {
			t.Errorf("got %q on %s, want only what was allowed on %s", msg.Data, msg.Subject, own)
		}
	}
}

// Workers may set their own app name, so a local token cannot be narrowed to one. SECURITY.md must document that.
func TestLocalTokenAllowsAnyApp(t *testing.T) {
	g := newAuthServer(t)
	master := g.master()
	sub, err := master.SubscribeSync("logs.>")
	testutil.Must(t, errors.Join(err, natsclient.Flush(master)))
	nc, _ := g.connect("w1", g.token("w1"))
	for _, app := range []string{"etl", "billing"} {
		testutil.Must(t, nc.Publish(wire.Subject("logs", app, "w1"), nil))
		if _, err := sub.NextMsg(testutil.Timeout); err != nil {
			t.Fatalf("as app %s: %v", app, err)
		}
	}
	policy := testutil.ReadFile(t, "../../../SECURITY.md")
	if !strings.Contains(policy, "under any app name") {
		t.Error("SECURITY.md does not say that a local token writes under any app name")
	}
}

func TestWorkerMaySubscribeOnlyToOwnInbox(t *testing.T) {
	g := newAuthServer(t)
	nc, refused := g.connect("w1", g.token("w1"))
	for _, subject := range []string{"logs.>", ">", "_INBOX.>", InboxPrefix("w2") + ".>", "*." + "x", InboxPrefix("w1")} {
		if _, err := nc.SubscribeSync(subject); err != nil {
			t.Fatal(err)
		}
		await(t, refused, nats.ErrPermissionViolation)
	}

	// The inbox works for its purpose: a reply from the master.
	master := g.master()
	if _, err := master.Subscribe("logs.>", func(m *nats.Msg) { _ = m.Respond([]byte("ack")) }); err != nil {
		t.Fatal(err)
	}
	testutil.Must(t, natsclient.Flush(master))
	reply, err := nc.Request("logs.etl.w1", []byte("x"), testutil.Timeout)
	if err != nil || string(reply.Data) != "ack" {
		t.Fatalf(`request: got %v, want no error and the reply "ack"`, err)
	}
}

func TestWrongTokenIsRefused(t *testing.T) {
	g := newAuthServer(t)
	token := g.token("w1")
	g.token("w2")
	testutil.WriteFile(t, filepath.Join(filepath.Dir(g.tokens.dir), "outside"), "..%2Foutside.secret")
	_, secret, _ := strings.Cut(token, ".")
	for name, bad := range map[string]string{
		"none":             "",
		"cut":              token[:len(token)-1],
		"longer":           token + "x",
		"other's name":     "w2." + secret,
		"unknown worker":   "w3." + secret,
		"name only":        "w1.",
		"no name":          "." + secret,
		"no dot":           "w1",
		"outside":          "../outside.secret",
		"outside, escaped": "..%2Foutside.secret",
		"bad escape":       "w%31." + secret,
		"space":            "w1 ." + secret,
	} {
		t.Run(name, func(t *testing.T) {
			opts := []nats.Option{nats.NoReconnect()}
			if bad != "" {
				opts = append(opts, nats.Token(bad))
			}
			nc, err := natsclient.Dial(g.URL(), opts...)
			if err == nil {
				nc.Close()
				t.Fatal("the connection was accepted, want it refused")
			}
			if !errors.Is(err, nats.ErrAuthorization) {
				t.Fatalf("got %v, want %v", err, nats.ErrAuthorization)
			}
		})
	}
	// The valid token still works.
	g.connect("w1", token)
}

func TestChangingTokenFileRevokesOldToken(t *testing.T) {
	for name, change := range map[string]func(path string) error{
		"deleted": os.Remove,
		"rotated": func(path string) error { return os.WriteFile(path, []byte("w1.another\n"), 0o600) },
	} {
		t.Run(name, func(t *testing.T) {
			g := newAuthServer(t)
			old := g.token("w1")
			_, closed := g.connect("w1", old)
			_, bystander := g.connect("w2", g.token("w2"))
			g.DisconnectRevoked() // nothing has changed yet

			testutil.Must(t, change(filepath.Join(g.tokens.dir, "w1")))
			if nc, err := natsclient.Dial(g.URL(), nats.Token(old), nats.NoReconnect()); err == nil {
				nc.Close()
				t.Fatal("the old token was let in")
			}
			select {
			case err := <-closed:
				t.Fatalf("the connection closed with %v, want it still open", err)
			default:
			}
			g.DisconnectRevoked()
			await(t, closed, nats.ErrConnectionClosed)

			// Issue replaces a deleted token and keeps a rotated one.
			if fresh := g.token("w1"); fresh == old {
				t.Error("the old token came back")
			} else {
				g.connect("w1", fresh)
			}
			select {
			case err := <-bystander:
				t.Errorf("another worker got %v, want no error", err)
			default:
			}
		})
	}
}

func TestOtherMachineIsNotLocal(t *testing.T) {
	if newAuthServer(t).auth.isLocal(&net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)}) {
		t.Error("the tokens of local workers and readers are accepted from other machines")
	}
}
