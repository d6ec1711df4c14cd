package join

import (
	"errors"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTokensOfJobsThatShareADirectory(t *testing.T) {
	keys := KeyStoreIn(t.TempDir())
	lead := func(app, address string) {
		testutil.Must(t, keys.Issue(Token{Addresses: []string{address}, Prefix: "logs", Stream: "LOGS", App: app}))
	}
	check := func(job, app, wantApp string, wantAddresses ...string) Token {
		t.Helper()
		token, err := keys.ExportToken(job, app)
		testutil.Must(t, err)
		got, err := keys.Authenticate(token.Credential(), "logs")
		if err != nil || got != wantApp || !slices.Equal(token.Addresses, wantAddresses) {
			t.Errorf("job %q, app %q: got %q at %v, %v; want %q at %v", job, app, got, token.Addresses, err, wantApp, wantAddresses)
		}
		return token
	}
	lead("alpha", "n1:1")
	testutil.Must(t, keys.Announce("B", Standby{App: "beta", Addresses: []string{"n1:2"}}))
	check("", "", "alpha", "n1:1", "n1:2")
	check("A", "renamed", "alpha", "n1:1", "n1:2")
	check("B", "renamed", "beta", "n1:1", "n1:2")
	revoked := check("", "beta", "beta", "n1:1", "n1:2")

	testutil.Must(t, keys.RevokeAll())
	if _, err := keys.Authenticate(revoked.Credential(), "logs"); !errors.Is(err, ErrRefused) {
		t.Errorf("a standby's token after a revocation: got %v, want ErrRefused", err)
	}
	check("B", "beta", "beta", "n1:1", "n1:2")

	lead("beta", "n1:2")
	keys.RemoveStandby("B")
	check("A", "alpha", "alpha", "n1:2") // a task that starts after its job has ended
	check("B", "beta", "beta", "n1:2")
	testutil.Must(t, keys.Announce("C", Standby{App: "alpha"}))
	check("C", "alpha", "alpha", "n1:2")

	testutil.Must(t, keys.RemoveToken())
	if _, err := keys.ExportToken("C", "alpha"); !errors.Is(err, ErrNotListening) {
		t.Errorf("under a master that does not listen: got %v, want ErrNotListening", err)
	}
}
