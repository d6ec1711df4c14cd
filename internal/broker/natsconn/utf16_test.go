package natsconn

import (
	"crypto/tls"
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// writeUTF16 saves text as the ">" of Windows PowerShell does.
func writeUTF16(t *testing.T, text string) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text+"\n", "\n", "\r\n"))) {
		data = binary.LittleEndian.AppendUint16(data, unit)
	}
	return write(t, "saved", string(data))
}

func TestConnectionFileInUTF16(t *testing.T) {
	t.Parallel()
	ca := authority.New(t, "ca")
	s := natsserver.Start(t, func(o *server.Options) {
		serverTLS(t, ca)(o)
		o.Websocket = server.WebsocketOpts{Host: "127.0.0.1", Port: -1, TLSConfig: o.TLSConfig}
	})
	file := writeUTF16(t, s.WebsocketURL()+"\n"+ca.PEM)
	connect(t, Config{URLFile: file, CA: file})

	cut := writeUTF16(t, s.WebsocketURL()+"\n"+ca.PEM[:len(ca.PEM)/2])
	if err := Problems(Config{URLFile: cut, CA: cut}).Err(); err == nil || !strings.Contains(err.Error(), "no PEM certificate") {
		t.Errorf("half a certificate: got %v, want it refused", err)
	}

	other := writeUTF16(t, s.WebsocketURL()+"\n"+authority.New(t, "other").PEM)
	calls := newHookCalls()
	defer testutil.Value(Connect(Config{URLFile: other, CA: other}, discardLogger, calls.hooks())).Close()
	testutil.Until(t, "the refusal of the server's certificate", func() bool {
		return strings.Contains(wait(t, "error", calls.errors).Error(), "certificate is not accepted")
	})
}

func TestKeysWithByteOrderMark(t *testing.T) {
	t.Parallel()
	ca := authority.New(t, "ca")
	cert, key := ca.Issue(t, "127.0.0.1")
	user := testutil.Value(nkeys.CreateUser())
	seed := string(testutil.Value(user.Seed()))
	s := natsserver.Start(t, func(o *server.Options) {
		serverTLS(t, ca)(o)
		o.TLSConfig.ClientAuth = tls.RequireAnyClientCert
		o.Nkeys = []*server.NkeyUser{{Nkey: testutil.Value(user.PublicKey())}}
	})
	writeUTF8 := func(t *testing.T, text string) string { return write(t, "saved", "\ufeff"+text+"\r\n") }
	for _, save := range []func(*testing.T, string) string{writeUTF8, writeUTF16} {
		connect(t, Config{URL: s.ClientURL(), CA: save(t, ca.PEM), Cert: save(t, cert), Key: save(t, key), NKey: save(t, seed)})

		creds := config{Config{URL: s.ClientURL(), Creds: save(t, "-----BEGIN NATS USER JWT-----\na.b.c\n------END NATS USER JWT------\n\n"+
			"-----BEGIN USER NKEY SEED-----\n"+seed+"\n------END USER NKEY SEED------")}}
		testutil.Must(t, Problems(creds.Config).Err())
		if jwt := testutil.Value(creds.userJWT()); jwt != "a.b.c" {
			t.Errorf("got the JWT %q, want a.b.c", jwt)
		}
		testutil.Must(t, user.Verify([]byte("nonce"), testutil.Value(creds.sign([]byte("nonce")))))
	}
}

func TestJoinTokenInUTF16(t *testing.T) {
	t.Parallel()
	keys := join.KeyStoreIn(t.TempDir())
	testutil.Must(t, keys.Issue(join.Token{Addresses: []string{"127.0.0.1:1"}, Prefix: "logs", Stream: "LOGS", App: "etl"}))
	text := testutil.Value(keys.Token()).Encode()
	if got, ok := JoinToken(Config{JoinFile: writeUTF16(t, text)}); !ok || got.Encode() != text {
		t.Errorf("got the token %q (valid: %t), want %q", got.Encode(), ok, text)
	}
	if err := Problems(Config{JoinFile: writeUTF16(t, text[:len(text)/2])}).Err(); err == nil {
		t.Error("half a token was accepted")
	}
}
