package layout

import (
	"os"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
)

// IgnoreInGit keeps "git add -A" from staging the state directory, which holds tokens. It does not change an existing file.
// Errors are ignored: they do not affect the log, and the next start retries.
func IgnoreInGit(dir string) {
	f, err := filesystem.OpenFile(State(dir, gitIgnore), os.O_WRONLY|os.O_CREATE|os.O_EXCL, statefile.Shared)
	if err != nil {
		return
	}
	_, err = f.WriteString("*\n")
	if f.Close() != nil || err != nil {
		_ = os.Remove(State(dir, gitIgnore))
	}
}
