package bridge

import (
	"errors"
	"io/fs"
	"os"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// A CrashClaim is a master's or publisher's request for the runtime's crash output, of which a process has only one.
// The oldest claim of a master holds it, or else the oldest of a publisher. Only the holder has a file.
//
// The zero value claims nothing. The methods are safe for concurrent use.
type CrashClaim struct {
	file CrashFile // guarded by crashOutput
}

// A CrashFile is where a claim wants the crash output.
type CrashFile struct {
	Path     string
	Preamble string // the file begins with it
	OfMaster bool
	// StaysSet makes Release leave the runtime's setting alone, since the program may have replaced it with its own.
	StaysSet bool
}

var crashOutput struct {
	sync.Mutex
	claims []*CrashClaim // in order of precedence
	holder *CrashClaim   // nil: none
	path   string        // of the holder's file
}

// Set makes the claim, or replaces its file. If it fails, the crash output stays where it is.
func (c *CrashClaim) Set(file CrashFile) error {
	crashOutput.Lock()
	defer crashOutput.Unlock()
	c.file = file
	claims := crashOutput.claims
	if !slices.Contains(claims, c) {
		at := len(claims)
		for file.OfMaster && at > 0 && !claims[at-1].file.OfMaster {
			at--
		}
		claims = slices.Insert(claims, at, c)
		crashOutput.claims = claims
	}
	if crashOutput.holder != nil && slices.Index(claims, crashOutput.holder) < slices.Index(claims, c) {
		return nil
	}
	return c.takeLocked()
}

// Release withdraws the claim, and removes its file. The next claim that can create its own inherits the crash output,
// unless the caller has logged a panic: the runtime is about to report that again, without redaction.
func (c *CrashClaim) Release(panicLogged bool) error {
	crashOutput.Lock()
	defer crashOutput.Unlock()
	if !c.withdrawLocked() {
		return nil
	}
	path := crashOutput.path
	if (!panicLogged && passOnLocked()) || c.file.StaysSet {
		return removeIfPresent(path)
	}
	return errors.Join(debug.SetCrashOutput(nil, debug.CrashOptions{}), removeIfPresent(path))
}

// PassOn is Release, except that it leaves the runtime's setting as it is if no claim inherits the crash output.
func (c *CrashClaim) PassOn() error {
	crashOutput.Lock()
	defer crashOutput.Unlock()
	if !c.withdrawLocked() {
		return nil
	}
	path := crashOutput.path
	passOnLocked()
	return removeIfPresent(path)
}

// passOnLocked gives the crash output to the first claim that can create its file, and reports whether there is one.
func passOnLocked() bool {
	for _, next := range crashOutput.claims {
		if next.takeLocked() == nil {
			return true
		}
	}
	return false
}

// Abandon withdraws the claim, but leaves the runtime's setting and the file as they are.
func (c *CrashClaim) Abandon() {
	crashOutput.Lock()
	defer crashOutput.Unlock()
	c.withdrawLocked()
}

// withdrawLocked reports whether c was the holder.
func (c *CrashClaim) withdrawLocked() bool {
	crashOutput.claims = slices.DeleteFunc(crashOutput.claims, func(other *CrashClaim) bool { return other == c })
	if crashOutput.holder != c {
		return false
	}
	crashOutput.holder = nil
	return true
}

// takeLocked makes c the holder, with a new file, and removes the previous holder's.
func (c *CrashClaim) takeLocked() error {
	path := c.file.Path
	if path == crashOutput.path {
		_ = os.Remove(path)
	}
	f, err := filesystem.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(c.file.Preamble)
	if err == nil {
		err = debug.SetCrashOutput(f, debug.CrashOptions{})
	}
	_ = f.Close() // the runtime keeps a duplicate
	if err != nil {
		_ = os.Remove(path)
		return err
	}
	if crashOutput.holder != nil && crashOutput.path != path {
		_ = os.Remove(crashOutput.path)
	}
	crashOutput.holder, crashOutput.path = c, path
	return nil
}

func removeIfPresent(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
