//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package ring

import (
	"os"
)

// Supported tells whether Create can work on this system.
const Supported = false

// create returns ErrUnsupported: files cannot be mapped or locked here.
func (*segment) create([]byte) error { return ErrUnsupported }

func explain(err error, _ string) error { return err }
func touch(*os.File)                    {}
func deviceOf(string) string            { return "" }

// allocate takes memory from Go's heap: too little ends the program.
func allocate(size int) (mem []byte, free func() error, err error) {
	return make([]byte, size), func() error { return nil }, nil
}

func lock(*os.File, bool) error { return ErrUnsupported }

const openFlags = 0
