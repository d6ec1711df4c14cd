//go:build unix

package settings

import (
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestQuotesAndTildeInPaths(t *testing.T) {
	t.Setenv("HOME", "/home/me")
	t.Chdir(t.TempDir())
	testutil.Must(t, os.MkdirAll("~/old", 0o700))
	for given, want := range map[string]string{
		`"my logs"`: "my logs", `'~/logs'`: "/home/me/logs", "~/logs": "/home/me/logs", "a~b/it's": "a~b/it's",
		"~/old": "~/old", // an existing log stays where it is
		`"logs`: "error: quote", `""`: "error: empty", "~bob/logs": "error: ~user",
	} {
		var c struct {
			Dir string `envconfig:"LOGBRAID_DIR"`
			CA  string `envconfig:"LOGBRAID_NATS_CA"`
		}
		err := Load(Source{Environ: []string{"LOGBRAID_DIR=" + given, "LOGBRAID_NATS_CA=" + given}}, &c).JoinProblems()
		if reason, refused := strings.CutPrefix(want, "error: "); refused {
			if err == nil || !strings.Contains(err.Error(), reason) {
				t.Errorf("%s: %v, want %s", given, err, want)
			}
		} else if err != nil || c.Dir != want || c.CA != want {
			t.Errorf("%s: %+v, %v, want %s", given, c, err, want)
		}
	}
}

func TestSecretGivenAsFileNameIsMasked(t *testing.T) {
	for given, want := range map[string]string{"hunter2": "xxxxx", "~hunter2": "xxxxx", `"hunter2`: "xxxxx", `"/run/secrets/pw"`: "/run/secrets/pw"} {
		var c struct {
			File string `envconfig:"LOGBRAID_NATS_PASSWORD_FILE"`
		}
		l := Load(Source{Environ: []string{"LOGBRAID_NATS_PASSWORD_FILE=" + given}}, &c)
		if err := l.JoinProblems(); l.Values[0].Text != want || err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s is shown as %s; %v", given, l.Values[0].Text, err)
		}
	}
}
