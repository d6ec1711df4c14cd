package task

import (
	"errors"
	"os"
	"strconv"
)

// RunSuffix ends the name of the file in which a Go process leaves the ID of its run for its relay, beside its tasks.
// Its buffer file cannot serve: Close removes it, a sibling may drain it first, and containers that share a buffer
// directory have the same PIDs.
const RunSuffix = ".run"

// WriteRun leaves this process's run for the relay with that directory, if there is one. An earlier run stays unless
// replace is set.
func WriteRun(relayDir, run string, replace bool) error {
	prefix := RelayPrefix(relayDir)
	if prefix == "" {
		return nil
	}
	mode := os.O_EXCL
	if replace {
		mode = os.O_TRUNC
	}
	f, err := os.OpenFile(prefix+strconv.Itoa(os.Getpid())+RunSuffix, os.O_WRONLY|os.O_CREATE|mode, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(run)
	return errors.Join(err, f.Close())
}
