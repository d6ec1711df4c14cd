package sender

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func writeTemp(t *testing.T, text string) string {
	return testutil.WriteFile(t, filepath.Join(t.TempDir(), "file"), text)
}

func newSeed() []byte { return testutil.Value(testutil.Value(nkeys.CreateUser()).Seed()) }

// newCreds returns the credentials file of a new user of the account, issued by signer.
func newCreds(t *testing.T, account, signer nkeys.KeyPair) string {
	seed := newSeed()
	claims := jwt.NewUserClaims(testutil.Value(testutil.Value(nkeys.FromSeed(seed)).PublicKey()))
	if signer != account {
		claims.IssuerAccount = testutil.Value(account.PublicKey())
	}
	return writeTemp(t, string(testutil.Value(jwt.FormatUserConfig(testutil.Value(claims.Encode(signer)), seed))))
}

func TestDefaultDirBelongsToOneLog(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	const url = "nats://127.0.0.1:4222"
	newAccount := func() nkeys.KeyPair { return testutil.Value(nkeys.CreateAccount()) }
	prod, test := newAccount(), newAccount()
	issuer := authority.New(t, "clients")
	withCert := func(host string) natsserver.Config {
		cert, key := issuer.Issue(t, host)
		return natsserver.Config{URL: url, Cert: writeTemp(t, cert), Key: writeTemp(t, key)}
	}
	longName := strings.Repeat("host.", 50)
	logs := map[string][]natsserver.Config{ // the first of each makes the directory
		"anonymous":    {{URL: url}, {}, {URL: "127.0.0.1"}, {URLFile: writeTemp(t, url)}},
		"other port":   {{URL: "nats://127.0.0.1:4223"}},
		"cluster":      {{URL: "a,b"}, {URL: "b, a"}},
		"long name":    {{URL: longName + "a"}},
		"other ending": {{URL: longName + "b"}},
		"user": {
			{URL: url, User: "prod", Password: "s3cret"}, {URL: url, User: "prod", Password: "new"},
			{URL: "nats://prod:s3cret@127.0.0.1:4222"}, {URLFile: writeTemp(t, "nats://prod:s3cret@127.0.0.1:4222")},
		},
		"other user":        {{URL: "nats://test:s3cret@127.0.0.1:4222"}},
		"token":             {{URL: "nats://s3cret@127.0.0.1:4222"}, {URL: url, Token: "s3cret"}, {URL: url, TokenFile: writeTemp(t, "s3cret\n")}},
		"other token":       {{URL: url, Token: "other"}},
		"nkey":              {{URL: url, NKey: writeTemp(t, string(newSeed()))}},
		"other nkey":        {{URL: url, NKey: writeTemp(t, string(newSeed()))}},
		"certificate":       {withCert("prod.example"), withCert("prod.example")},
		"other certificate": {withCert("test.example")},
		"account":           {{URL: url, Creds: newCreds(t, prod, prod)}, {URL: url, Creds: newCreds(t, prod, newAccount())}},
		"other account":     {{URL: url, Creds: newCreds(t, test, test)}},
	}
	for owner, configs := range logs {
		dir := testutil.Value(MakeDefaultBufferDir(configs[0], ""))
		if strings.Contains(dir, "s3cret") || !isDirOfOtherLog(dir, configs[0], "audit") {
			t.Errorf("%s: got %s, want a name without the secret, for one prefix", owner, dir)
		}
		for name, configs := range logs {
			for i, cfg := range configs {
				if other := isDirOfOtherLog(dir, cfg, "logs"); other != (name != owner) {
					t.Errorf("the directory of %q is of another log than %q, number %d: %t", owner, name, i, other)
				}
			}
		}
	}
}

func TestDefaultDirFollowsURLFileToNewAddress(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	cfg := natsserver.Config{URLFile: writeTemp(t, "127.0.0.1:4222")}
	before := testutil.Value(MakeDefaultBufferDir(cfg, ""))
	testutil.WriteFile(t, cfg.URLFile, "127.0.0.1:4223")
	if after := testutil.Value(MakeDefaultBufferDir(cfg, "")); after != before {
		t.Errorf("got %s after the server has moved, want %s", after, before)
	}
}

func TestSiblingDirs(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	makeDir := func(url, prefix string) string {
		return testutil.Value(MakeDefaultBufferDir(natsserver.Config{URL: url}, prefix))
	}
	own := makeDir("nats://prod:p@127.0.0.1:4222", "")
	unkeyed := filepath.Join(filepath.Dir(own), "logs-nats-xxxxx-127.0.0.1-4222") // of 0.16.0
	testutil.Must(t, os.Mkdir(unkeyed, 0o700))
	want := []string{unkeyed, makeDir("nats://127.0.0.1:4222", ""), makeDir("nats://prdo:p@127.0.0.1:4222", ""), makeDir("prod:p@127.0.0.1", "")}
	makeDir("nats://prod:p@127.0.0.1:4222", "audit")
	makeDir("nats://prod:p@127.0.0.1:42220", "")

	slices.Sort(want)
	if got := SiblingDirs(own); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := SiblingDirs(unkeyed); got != nil {
		t.Errorf("got %q for a directory that the user has chosen, want none", got)
	}
}
