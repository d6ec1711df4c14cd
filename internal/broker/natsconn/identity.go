package natsconn

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// UserIdentity returns what selects the account on the server, or "" without credentials. It survives a new password, a renewed
// certificate and a new user JWT of the same account. It may be a secret, so only its hash may be stored.
func UserIdentity(cfg Config) string {
	c := config{cfg}
	user, _ := c.userInfo()
	key, _ := readPublicKey(c.NKey)
	var subject string
	if pair, err := tls.LoadX509KeyPair(c.Cert, c.Key); err == nil {
		names := pair.Leaf
		subject = names.Subject.String() + strings.Join(names.EmailAddresses, ",") + strings.Join(names.DNSNames, ",")
	}
	return cmp.Or(user, key, accountOfCreds(c.Creds), c.token(), subject)
}

// accountOfCreds returns the account that has issued the user JWT in a credentials file, or "".
func accountOfCreds(path string) string {
	text, _ := filesystem.ReadFile(path)
	defer clear(text)
	jwt, _ := nkeys.ParseDecoratedJWT(text)
	_, rest, _ := strings.Cut(jwt, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, _ := base64.RawURLEncoding.DecodeString(encoded)
	var claims struct {
		Issuer string `json:"iss"`
		NATS   struct {
			Account string `json:"issuer_account"` // set if the issuer is a signing key
		} `json:"nats"`
	}
	_ = json.Unmarshal(payload, &claims)
	return cmp.Or(claims.NATS.Account, claims.Issuer)
}
