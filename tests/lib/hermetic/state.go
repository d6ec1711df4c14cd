package hermetic

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// stateVariable names the directory below which workers keep their buffers by default. It overrides HOME.
const stateVariable = "XDG_STATE_HOME"

// stateDir takes the place of the user's state directory while Run runs the tests.
var stateDir string

func makeStateDir() (err error) {
	stateDir, err = os.MkdirTemp("", "state")
	if err != nil {
		return err
	}
	return os.Setenv(stateVariable, stateDir)
}

// StateEnv returns an environment entry that gives a test's processes a state directory of their own, unless the test has set
// one. Otherwise they would find the buffers that other tests have left for the same address.
func StateEnv(t testing.TB) string {
	dir := os.Getenv(stateVariable)
	if dir == stateDir && dir != "" {
		dir = filepath.Join(dir, fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(nil, "%s %p", t.Name(), t))))
	}
	return stateVariable + "=" + dir
}
