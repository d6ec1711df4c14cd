package output

import (
	"errors"
	"os"
	"os/exec"

	"github.com/logbraid/logbraid/internal/base/platform"
)

func openTerminal(*exec.Cmd) (ours, theirs *os.File, err error) {
	return nil, nil, errors.ErrUnsupported
}

func openOutputTerminal(bool) (ours, theirs *os.File, err error) {
	return nil, nil, errors.ErrUnsupported
}

func fileID(f *os.File) string { return platform.PipeIdentity(f) }

func processGone(int) bool { return false }
