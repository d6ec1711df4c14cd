package relay

import (
	"os"
	"strings"
	"testing"
)

func TestSecretsMoveFromEnvironmentToFiles(t *testing.T) {
	for _, name := range []string{"LOGBRAID_NATS_TOKEN", "LOGBRAID_NATS_PASSWORD", "LOGBRAID_NATS_URL", "LOGBRAID_JOIN"} {
		const secret = "me:hunter2@127.0.0.1"
		given := environment{name + "=" + secret, "LOGBRAID_HUB=" + secret, "OWN=kept"}
		env, err := given.withoutSecrets((&scratchDir{path: t.TempDir()}).writeSecret)
		if text, _ := os.ReadFile(env.get(name + "_FILE")); err != nil || string(text) != secret || len(env) != 2 || env.get("OWN") != "kept" {
			t.Errorf("%q, %v", env, err)
		}
		if env, err = given.withoutSecrets((*scratchDir)(nil).writeSecret); err == nil || strings.Join(env, " ") != "OWN=kept" {
			t.Errorf("without a directory: %q, %v", env, err)
		}
	}
}

func TestInnerRelayReplacesOuterInPythonPath(t *testing.T) {
	env := environment{"PYTHONPATH=own"}.withPython("outer", sourcesPrefix+"1").withoutOuterRelay().withPython("relay", "inner")
	if got := env.get("PYTHONPATH"); got != "inner"+string(os.PathListSeparator)+"own" {
		t.Error(got)
	}
}
