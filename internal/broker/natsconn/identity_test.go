package natsconn

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net/url"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A SPIFFE certificate has no subject, and is renewed often.
func TestUserIdentityHasURIOfCertificate(t *testing.T) {
	identity := func(uri string) string {
		public, private, err := ed25519.GenerateKey(nil)
		testutil.Must(t, err)
		template := &x509.Certificate{URIs: []*url.URL{testutil.Value(url.Parse(uri))}}
		write := func(kind string, der []byte) string {
			return testutil.WriteFile(t, filepath.Join(t.TempDir(), "pem"), string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
		}
		return UserIdentity(Config{
			Cert: write("CERTIFICATE", testutil.Value(x509.CreateCertificate(rand.Reader, template, template, public, private))),
			Key:  write("PRIVATE KEY", testutil.Value(x509.MarshalPKCS8PrivateKey(private))),
		})
	}
	prod, renewed, test := identity("spiffe://example.org/prod"), identity("spiffe://example.org/prod"), identity("spiffe://example.org/test")
	if prod != renewed || prod == test {
		t.Errorf("got %q, renewed %q, and %q for another URI; want only the first two equal", prod, renewed, test)
	}
}
