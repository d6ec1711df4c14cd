package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTokenSurvivesRestartsExceptOnLoopback(t *testing.T) {
	const local, local6, public = "127.0.0.1:9464", "[::1]:9464", "[::]:9464"
	type start struct{ address, given string }
	for starts, wantSame := range map[[2]start]bool{
		{{public, ""}, {public, ""}}:             true,
		{{public, ""}, {"192.0.2.1:8080", ""}}:   true,
		{{local, ""}, {local, ""}}:               false,
		{{local6, ""}, {local6, ""}}:             false,
		{{local, ""}, {public, ""}}:              false,
		{{public, ""}, {local, ""}}:              false,
		{{public, testToken}, {public, ""}}:      false,
		{{public, ""}, {public, testToken}}:      false,
		{{local, testToken}, {local, testToken}}: true,
	} {
		first := newAccess(starts[0].address, starts[0].given, accessState{})
		second := newAccess(starts[1].address, starts[1].given, first)
		if (first.Token == second.Token) != wantSame || len(second.Token) < 16 {
			t.Errorf("%v: got the tokens %q and %q, want equal=%v", starts, first.Token, second.Token, wantSame)
		}
	}
}

func TestLoadURL(t *testing.T) {
	dir := t.TempDir()
	if _, err := LoadURL(dir, ""); err == nil {
		t.Fatal("an address before there was a page")
	}
	testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), record1+"\n")
	testutil.Must(t, os.Mkdir(layout.StatePath(dir), 0o700))
	s := testutil.Value(ServeDirs(t.Context(), ListenConfig{Address: "127.0.0.1:0"}, []string{dir}))
	defer s.Close()
	s.access.Address = "[::]:9464" // as in a container
	testutil.Must(t, s.SaveAccess())
	for host, want := range map[string]string{"": "127.0.0.1:9464", "a.test": "a.test:9464", "a.test:80": "a.test:80", "::1": "[::1]:9464"} {
		if got, err := LoadURL(dir, host); got != "http://"+want+"/?token="+s.access.Token || len(s.access.Token) < 26 {
			t.Errorf("%q: %s, %v", host, got, err)
		}
	}
}

func TestAnnouncementShowsSavedTokenOnlyOnTerminal(t *testing.T) {
	const bare = "http://127.0.0.1:9464/"
	const full = bare + "?token=" + testToken
	for _, c := range []struct {
		Announcement
		onTerminal    bool
		address, hint string
	}{
		{Announcement{URL: full, Dir: "logs"}, true, full, ""},
		{Announcement{URL: full, Dir: "my logs"}, false, bare, "logbraid page --dir "},
		{Announcement{URL: full, Dir: "logs", Given: true}, true, bare, "the configured token"},
		{Announcement{URL: full, Given: true}, false, bare, "the configured token"},
		{Announcement{URL: full}, false, full, ""},
	} {
		address, hint := c.Text(c.onTerminal)
		if address != c.address || !strings.Contains(hint, c.hint) || (hint == "") != (c.hint == "") {
			t.Errorf("%+v: got %q and the hint %q", c, address, hint)
		}
	}
}
