package output

import (
	"errors"
	"io"
	"os"
	"os/exec"
)

func terminal(*exec.Cmd) (ours, theirs *os.File, err error) { return nil, nil, errors.ErrUnsupported }

func identity(*os.File) string { return "" }

func gone(int) bool { return false }

// listen returns no socket: descriptors cannot be passed over one here.
func (r *Reader) listen(string) (io.Closer, error) { return nil, nil }
