package output

import (
	"errors"
	"io"
	"os"
	"os/exec"

	"github.com/logbraid/logbraid/internal/base/platform"
)

func terminal(*exec.Cmd) (ours, theirs *os.File, err error) { return nil, nil, errors.ErrUnsupported }

func outputTerminal() (ours, theirs *os.File, err error) { return nil, nil, errors.ErrUnsupported }

func identity(f *os.File) string { return platform.PipeIdentity(f) }

func gone(int) bool { return false }

// listen returns no socket: descriptors cannot be passed over one here.
func (r *Reader) listen(string) (io.Closer, error) { return nil, nil }
