package relay

import (
	"errors"
	"os"
	"os/exec"
)

// canStartSelf is false: without a buffer file a relay process could not keep output for the next master.
func canStartSelf() bool { return false }

func selfCommand(string) (*exec.Cmd, error) { return nil, errors.ErrUnsupported }

func detach() {}

func keepFromCleaner(string) *os.File { return nil }
