// Package destination decides where records go. The rule is the same for every entry point:
//
//  1. A Python script or embedded.Main under a wrapper on this machine logs to that wrapper.
//  2. A directory given in the call or by a flag gets the log, and [IgnoredVarFromEnv] names a server that it overrides.
//  3. Otherwise the records go to the server of [ServerVarFromEnv].
//  4. Otherwise the entry point's default applies.
package destination

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// ServerVariables returns the settings that name a server, in order of precedence. NATS_URL is not among them, because users set
// it for the nats CLI. The Python module has a copy of this list, so that a script with none of them set starts no process.
func ServerVariables() []string {
	return []string{"LOGBRAID_JOIN", "LOGBRAID_JOIN_FILE", "LOGBRAID_NATS_URL_FILE", "LOGBRAID_NATS_URL"}
}

// ServerVarFromEnv returns the variable that sends records to a server, or "" if none is set.
func ServerVarFromEnv() string {
	variables := ServerVariables()
	if i := slices.IndexFunc(variables, func(name string) bool { return trimmedEnv(name) != "" }); i >= 0 {
		return variables[i]
	}
	return ""
}

// IgnoredVarFromEnv returns the server variable that a log in dir overrides, or "". It ignores variables that the user did not
// intend for another server: dir's own join token, exported for a launcher, and those set by an outer master on this
// machine.
func IgnoredVarFromEnv(dir string) string {
	hasOuter := natsconn.HasMaster(natsconn.Config{URLFile: trimmedEnv("LOGBRAID_NATS_URL_FILE")})
	if hasOuter && !OuterMasterIsRemoteFromEnv() || HasMasterTokenFromEnv(dir) {
		return ""
	}
	return ServerVarFromEnv()
}

// UsesRemoteLogFromEnv reports whether a process that would be the master of dir sends to the server of [ServerVarFromEnv]
// instead. It stays a master if LOGBRAID_LISTEN is set, or if the join token is its own, exported for its workers.
func UsesRemoteLogFromEnv(dir string) bool {
	given, err := join.ReadToken(os.Getenv("LOGBRAID_JOIN"), os.Getenv("LOGBRAID_JOIN_FILE"))
	own := err == nil && join.KeyStoreIn(filepath.Join(dir, statefile.DirName)).HasIssued(given)
	return ServerVarFromEnv() != "" && trimmedEnv("LOGBRAID_LISTEN") == "" && !own
}

// OuterMasterIsRemoteFromEnv reports whether this process has the variables of a master that runs on another machine, and sees
// its log directory.
func OuterMasterIsRemoteFromEnv() bool {
	address := trimmedEnv("LOGBRAID_NATS_URL_FILE")
	if !natsconn.HasMaster(natsconn.Config{URLFile: address}) {
		return false
	}
	holder, held := filesystem.ReadLockHolder(filepath.Join(filepath.Dir(address), statefile.LockName))
	return held && holder.OnOtherMachine()
}

// IsRemoteMasterDirFromEnv reports whether dir is the directory of that master. Records can reach it only through its server.
func IsRemoteMasterDirFromEnv(dir string) bool {
	ours, _ := os.Stat(filepath.Join(dir, statefile.DirName))
	theirs, _ := os.Stat(filepath.Dir(trimmedEnv("LOGBRAID_NATS_URL_FILE")))
	return os.SameFile(ours, theirs) && OuterMasterIsRemoteFromEnv()
}

// HasMasterTokenFromEnv reports whether the environment has a join token of the master of dir.
func HasMasterTokenFromEnv(dir string) bool {
	own, err := join.KeyStoreIn(filepath.Join(dir, statefile.DirName)).Token()
	if err != nil {
		return false
	}
	given, err := join.ReadToken(os.Getenv("LOGBRAID_JOIN"), os.Getenv("LOGBRAID_JOIN_FILE"))
	return err == nil && given.Fingerprint == own.Fingerprint
}

// IgnoredVarNoticeFromEnv returns the result of [IgnoredVarFromEnv] as a sentence for the user, or "".
func IgnoredVarNoticeFromEnv(dir string) string {
	variable := IgnoredVarFromEnv(dir)
	if variable == "" {
		return ""
	}
	return variable + " is not used: the log is written to " + dir
}

func trimmedEnv(variable string) string { return strings.TrimSpace(os.Getenv(variable)) }
