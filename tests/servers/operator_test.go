//go:build integration && unix

package servers

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An operator is what nsc would create: an operator, one account, and the account's scoped signing key for workers.
type operator struct {
	jwt        string
	account    nkeys.KeyPair
	public     string
	accountJWT string
	workers    nkeys.KeyPair
}

func newOperator(t *testing.T, g int) *operator {
	t.Helper()
	must := func(err error) {
		t.Helper()
		testutil.Must(t, err)
	}
	o := &operator{}
	own, err := nkeys.CreateOperator()
	must(err)
	ownPublic, _ := own.PublicKey()
	claims := jwt.NewOperatorClaims(ownPublic)
	claims.Name = fmt.Sprintf("operator %d", g)
	o.jwt, err = claims.Encode(own)
	must(err)

	o.account, err = nkeys.CreateAccount()
	must(err)
	o.public, _ = o.account.PublicKey()
	o.workers, err = nkeys.CreateAccount()
	must(err)
	role, _ := o.workers.PublicKey()
	scope := jwt.NewUserScope()
	scope.Key, scope.Role = role, "worker"
	scope.Template.Pub.Allow.Add("logs.etl.{{name()}}")
	scope.Template.Sub.Allow.Add("_INBOX.{{name()}}.>")
	account := jwt.NewAccountClaims(o.public)
	account.SigningKeys.AddScopedSigner(scope)
	o.accountJWT, err = account.Encode(own)
	must(err)
	return o
}

// config returns the configuration of a server that trusts the operator.
func (o *operator) config() string {
	return fmt.Sprintf("operator: %s\nresolver: MEMORY\nresolver_preload: { %s: %s }\n", o.jwt, o.public, o.accountJWT)
}

// user returns the content of a credentials file for an unrestricted user.
func (o *operator) user(t *testing.T, change func(*jwt.UserClaims)) string {
	t.Helper()
	return o.creds(t, o.account, func(c *jwt.UserClaims) {
		if change != nil {
			change(c)
		}
	})
}

// worker returns the content of a credentials file for a worker, whose permissions come from the signing key.
func (o *operator) worker(t *testing.T, name string) string {
	t.Helper()
	return o.creds(t, o.workers, func(c *jwt.UserClaims) {
		c.Name, c.IssuerAccount = name, o.public
		c.SetScoped(true)
	})
}

func (o *operator) creds(t *testing.T, signer nkeys.KeyPair, change func(*jwt.UserClaims)) string {
	t.Helper()
	pair, err := nkeys.CreateUser()
	testutil.Must(t, err)
	public, _ := pair.PublicKey()
	seed, _ := pair.Seed()
	claims := jwt.NewUserClaims(public)
	change(claims)
	text, err := claims.Encode(signer)
	testutil.Must(t, err)
	creds, err := jwt.FormatUserConfig(text, seed)
	testutil.Must(t, err)
	return string(creds)
}

var seedLine = regexp.MustCompile(`\bSU[A-Z2-7]{50,}`)

// secretsOf returns the seed and the JWT of a credentials file.
func secretsOf(creds string) []string {
	secrets := seedLine.FindAllString(creds, -1)
	for line := range strings.Lines(creds) {
		if strings.HasPrefix(line, "eyJ") {
			secrets = append(secrets, strings.TrimSpace(line))
		}
	}
	return secrets
}
