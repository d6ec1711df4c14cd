package destination

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// ServerVariables returns the settings that name a server, in order of precedence. NATS_URL is not among them, because users set
// it for the nats CLI. The Python module has a copy of this list, so that a script with none of them set starts no process.
func ServerVariables() []string {
	return []string{"LOGBRAID_JOIN", "LOGBRAID_JOIN_FILE", "LOGBRAID_NATS_URL_FILE", "LOGBRAID_NATS_URL"}
}

// serverVarFromEnv returns the variable that sends records to a server, or "" if none is set.
func serverVarFromEnv() string {
	variables := ServerVariables()
	if i := slices.IndexFunc(variables, func(name string) bool { return trimmedEnv(name) != "" }); i >= 0 {
		return variables[i]
	}
	return ""
}

// otherServerVarFromEnv is serverVarFromEnv without the variables that the user did not intend for another server: dir's own
// join token, exported for a launcher, and those set by an outer master on this machine.
func otherServerVarFromEnv(dir string) string {
	hasOuter := natsconn.HasMaster(natsconn.Config{URLFile: trimmedEnv("LOGBRAID_NATS_URL_FILE")})
	if hasOuter && !OuterMasterIsRemoteFromEnv() || HasMasterTokenFromEnv(dir) {
		return ""
	}
	return serverVarFromEnv()
}

// staysMasterFromEnv reports whether the environment is meant for the master of dir: LOGBRAID_LISTEN is set, or the join token
// is its own, exported for its workers.
func staysMasterFromEnv(dir string) bool {
	given, err := tokenFromEnv()
	own := err == nil && keysOf(dir).HasIssued(given)
	return own || trimmedEnv("LOGBRAID_LISTEN") != ""
}

// HasMasterTokenFromEnv reports whether the environment has a join token of the master of dir.
func HasMasterTokenFromEnv(dir string) bool {
	own, err := keysOf(dir).Token()
	if err != nil {
		return false
	}
	given, err := tokenFromEnv()
	return err == nil && given.Fingerprint == own.Fingerprint
}

func keysOf(dir string) join.KeyStore { return join.KeyStoreIn(filepath.Join(dir, statefile.DirName)) }

func tokenFromEnv() (join.Token, error) {
	return join.ReadToken(os.Getenv("LOGBRAID_JOIN"), os.Getenv("LOGBRAID_JOIN_FILE"))
}

func trimmedEnv(variable string) string { return strings.TrimSpace(os.Getenv(variable)) }
