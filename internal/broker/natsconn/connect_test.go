package natsconn

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestConnectInProcess(t *testing.T) {
	s := natsserver.Start(t, func(o *server.Options) { o.DontListen = true })
	nc, _ := connect(t, Config{InProcess: s, Name: "logbraid etl/w1"})
	if nc.Opts.Name != "logbraid etl/w1" {
		t.Errorf("name = %q", nc.Opts.Name)
	}
}

// A publish while disconnected must fail rather than be buffered by nats.go. The record then stays in logbraid's own buffer,
// which preserves the order.
func TestPublishWhileDisconnectedFails(t *testing.T) {
	s := natsserver.Start(t, nil)
	nc, ev := connect(t, Config{URL: s.ClientURL()})
	s.Shutdown()
	wait(t, "disconnection", ev.disconnected)
	if err := nc.Publish("logs.a.b", []byte("x")); !errors.Is(err, nats.ErrReconnectBufExceeded) {
		t.Errorf("Publish while disconnected: %v, want %v", err, nats.ErrReconnectBufExceeded)
	}
}

func TestConnectDefaultOptions(t *testing.T) {
	s := natsserver.Start(t, nil)
	nc, _ := connect(t, Config{URL: s.ClientURL(), Inbox: "_INBOX_w3"})
	o := nc.Opts
	if o.MaxReconnect != -1 || !o.RetryOnFailedConnect || !o.IgnoreAuthErrorAbort || o.ReconnectBufSize != -1 ||
		o.PingInterval != 5*time.Second || o.MaxPingsOut != 1 || o.FlusherTimeout != 2*time.Second || !o.ReconnectOnFlusherError {
		t.Errorf("options %+v", o)
	}
	if inbox := nc.NewInbox(); !strings.HasPrefix(inbox, "_INBOX_w3.") {
		t.Errorf("inbox %s", inbox)
	}
}

func TestReconnectDelayHasFullJitter(t *testing.T) {
	for _, ceiling := range []time.Duration{maxDelay, maxDelayLoopback} {
		shortest, longest := ceiling, time.Duration(0)
		for attempt := 1; attempt < 2000; attempt++ {
			d := reconnectDelay(attempt, ceiling)
			if d < 0 || d >= ceiling {
				t.Fatalf("delay(%d) = %v, ceiling %v", attempt, d, ceiling)
			}
			if attempt == 1 && d >= firstDelay {
				t.Errorf("delay(1) = %v", d)
			}
			if attempt > 10 { // the bound is at its ceiling
				shortest, longest = min(shortest, d), max(longest, d)
			}
		}
		if shortest > ceiling/10 || longest < ceiling*9/10 {
			t.Errorf("2000 delays lie between %v and %v, ceiling %v: not full jitter", shortest, longest, ceiling)
		}
	}
}

// Each credential first works, is then rotated on the server and in its file, and is picked up on reconnect.
func TestRotatedCredentialsApplyOnReconnect(t *testing.T) {
	newKey := func(alg nkeys.Alg) (seed, public string) {
		kp, err := nkeys.CreatePairWithAlg(nkeys.PrefixByteUser, alg)
		testutil.Must(t, err)
		s, _ := kp.Seed()
		public, _ = kp.PublicKey()
		return string(s), public
	}
	firstSeed, firstPublic := newKey(nkeys.AlgEd25519)
	secondSeed, secondPublic := newKey(nkeys.AlgMLDSA44) // post-quantum keys sign with a context

	for _, tt := range []struct {
		name          string
		first, second func(*server.Options)
		before, after string // the file's content
		config        func(c *Config, file string)
	}{
		{
			name:   "token file",
			first:  func(o *server.Options) { o.Authorization = "token-one" },
			second: func(o *server.Options) { o.Authorization = "token-two" },
			before: "token-one\n", after: "token-two\n",
			config: func(c *Config, file string) { c.TokenFile = file },
		},
		{
			name:   "nkey",
			first:  func(o *server.Options) { o.Nkeys = []*server.NkeyUser{{Nkey: firstPublic}} },
			second: func(o *server.Options) { o.Nkeys = []*server.NkeyUser{{Nkey: secondPublic}} },
			before: firstSeed, after: secondSeed,
			config: func(c *Config, file string) { c.NKey = file },
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			port := freeport.Get(t)
			s := natsserver.Start(t, func(o *server.Options) { o.Port = port; tt.first(o) })
			file := write(t, "credential", tt.before)
			cfg := Config{URL: s.ClientURL()}
			tt.config(&cfg, file)
			_, ev := connect(t, cfg)

			s.Shutdown()
			wait(t, "disconnection", ev.disconnected)
			natsserver.Start(t, func(o *server.Options) { o.Port = port; tt.second(o) })
			for !errors.Is(wait(t, "told refusal", ev.errors), nats.ErrAuthorization) {
			}
			write(t, file, tt.after)
			wait(t, "reconnection with the new credential", ev.connected)
		})
	}
}

func TestCredentialsInURL(t *testing.T) {
	pass := natsserver.Start(t, func(o *server.Options) { o.Username, o.Password = "u", "p@ss" })
	connect(t, Config{URL: strings.Replace(pass.ClientURL(), "nats://", "nats://u:p%40ss@", 1)})
	token := natsserver.Start(t, func(o *server.Options) { o.Authorization = "tok" })
	connect(t, Config{URL: strings.Replace(token.ClientURL(), "nats://", "nats://tok@", 1)})
}

// The embedded master's successor listens on another port.
func TestURLFileIsReadAtEachDial(t *testing.T) {
	first := natsserver.Start(t, func(o *server.Options) { o.Authorization = "one" })
	file := write(t, "address", strings.Replace(first.ClientURL(), "nats://", "nats://one@", 1)+"\n")
	nc, ev := connect(t, Config{URLFile: file})
	second := natsserver.Start(t, func(o *server.Options) { o.Authorization = "two" })
	write(t, file, strings.Replace(second.ClientURL(), "nats://", "nats://two@", 1))
	first.Shutdown()
	wait(t, "reconnection", ev.connected)
	if id := nc.ConnectedServerId(); id != second.ID() {
		t.Errorf("connected to %s, want the server that the file names", id)
	}
}

func TestURLFileMissingFallsBack(t *testing.T) {
	s := natsserver.Start(t, nil)
	connect(t, Config{URL: s.ClientURL(), URLFile: t.TempDir() + "/not-yet"})
}

// Valid certificates are tested in tests/servers.
func TestTLS(t *testing.T) {
	ca, other := authority.New(t, "ca"), authority.New(t, "other")

	t.Run("unknown authority", func(t *testing.T) {
		s := natsserver.Start(t, serverTLS(t, ca))
		ev := newHookCalls()
		nc, err := Connect(Config{URL: s.ClientURL(), CA: write(t, "other.pem", other.PEM)}, discardLogger, ev.hooks())
		testutil.Must(t, err)
		defer nc.Close()
		if err := wait(t, "refusal", ev.errors); !strings.Contains(err.Error(), "unknown authority") {
			t.Errorf("error %q", err)
		}
	})
	t.Run("no configuration unless TLS is asked for", func(t *testing.T) {
		nc, _ := connect(t, Config{URL: natsserver.Start(t, nil).ClientURL()})
		if nc.Opts.TLSConfig != nil {
			t.Error("nats.go 1.56 would require TLS of this server")
		}
	})
	t.Run("plain server refused", func(t *testing.T) {
		s := natsserver.Start(t, nil)
		ev := newHookCalls()
		nc, err := Connect(Config{URL: strings.Replace(s.ClientURL(), "nats:", "tls:", 1)}, discardLogger, ev.hooks())
		testutil.Must(t, err)
		defer nc.Close()
		err = wait(t, "refusal", ev.errors)
		namesOurSettings := strings.Contains(err.Error(), "LOGBRAID_NATS_URL") && !strings.Contains(err.Error(), "RootCAs")
		if !errors.Is(err, nats.ErrSecureConnWanted) || !namesOurSettings {
			t.Errorf("error %q", err)
		}
	})
	t.Run("name follows the URL file", func(t *testing.T) {
		s := natsserver.Start(t, serverTLS(t, ca))
		// "localhost" is not in the certificate, 127.0.0.1 is.
		file := write(t, "address", fmt.Sprintf("tls://localhost:%d", s.Addr().(*net.TCPAddr).Port))
		ev := newHookCalls()
		nc, err := Connect(Config{URLFile: file, CA: write(t, "ca.pem", ca.PEM)}, discardLogger, ev.hooks())
		testutil.Must(t, err)
		defer nc.Close()
		wait(t, "refusal", ev.errors)
		write(t, file, "tls://"+s.Addr().String())
		wait(t, "connection", ev.connected)
	})
}

func TestHandoverSuppressesWarningsOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := QuietDuringHandover(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn})))
		time.Sleep(time.Hour)
		log.Warn(msgConnectionLost)
		log.Warn("refused")
		time.Sleep(errorLogInterval)
		log.Warn("still refused")
		if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "still refused") {
			t.Error(got)
		}
	})
}
