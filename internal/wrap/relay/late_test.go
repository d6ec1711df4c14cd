package relay

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLateRunFollowsOnlyItsOwnLogsToken(t *testing.T) {
	token := func(address, app, key string) string {
		return join.Token{Addresses: []string{address}, Prefix: "logs", Stream: "LOGS", App: app,
			Fingerprint: strings.Repeat(key, 64), Secret: strings.Repeat("c", 32)}.Encode()
	}
	first := token("n1:4222", "train", "a")
	moved := token("n2:4222", "train", "a")
	for name, c := range map[string]struct{ inFile, want string }{
		"moved":       {moved, moved},
		"another log": {token("n1:4222", "train", "b"), first},
		"another app": {token("n1:4222", "etl", "a"), first},
		"deleted":     {"", first},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "token")
			testutil.WriteFile(t, file, first)
			late, _ := newLateRun(spec{Env: []string{"LOGBRAID_JOIN_FILE=" + file}}, nil)
			testutil.Must(t, os.Remove(file))
			if c.inFile != "" {
				testutil.WriteFile(t, file, c.inFile)
			}
			env := late.currentEnv()
			got, err := join.ReadToken(env.get("LOGBRAID_JOIN"), env.get("LOGBRAID_JOIN_FILE"))
			testutil.Must(t, err)
			if got.Encode() != c.want {
				t.Errorf("got the token %s, want %s", got.Encode(), c.want)
			}
		})
	}
}
