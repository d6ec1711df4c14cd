// Package output reads what a command and its descendants print, and publishes it.
//
//	command ── stdout, stderr (ends.go) ──────────────┐
//	each Python process ── own pipes (socket_unix.go) ┴─> watcher ─> frames ─┬─> parse.Merger ─> publisher
//	                                                                       └─> our own stdout, stderr (tee.go)
//
// One goroutine reads all streams (reader.go), so that records are logged in order of arrival.
package output

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
)

// Options configure how a command's output is read. The zero value is the default.
type Options struct {
	Plain        bool // do not parse lines
	TTY          bool // give the command a terminal, which carries both streams
	PerProcess   bool // give it sockets, on which the kernel identifies the writer of each byte
	NoPythonHook bool // leave Python processes on the pipes that they inherit
	Tee          bool // also forward the output; see [Tee]
	// OutputTTY makes stdout and stderr terminals that carry only output, byte for byte. The command keeps our stdin and
	// /dev/tty.
	OutputTTY bool
	// MirrorTerminal makes those terminals like our own streams: of the same size, and one for both if ours are one file.
	MirrorTerminal bool
	// OutliveTee keeps the command's streams open when a reader of the Tee has closed its pipe, so that they are still
	// logged.
	OutliveTee bool
	// TeeReaderPID, if not 0, is a process that reads the Tee. A pipe that is closed by its exit is treated as with OutliveTee.
	TeeReaderPID int
}

// Validate returns an error if PerProcess is set and cannot be used.
func (o Options) Validate() error {
	switch {
	case o.PerProcess && o.TTY:
		return errors.New("cannot be combined with --tty: all processes share a terminal")
	case o.PerProcess && runtime.GOOS != "linux":
		return errors.New("works on Linux only")
	}
	return nil
}

// A ReadEnd is the reading end of one of a command's streams.
type ReadEnd struct {
	File     *os.File
	IsStderr bool
	// WriteEndID identifies the other end, as "device:inode".
	WriteEndID string
	// TerminalID is set instead of WriteEndID for a terminal, which Python's hook must not replace.
	TerminalID string
}

// OpenPipes sets cmd.Stdout and cmd.Stderr if they are nil, and returns our reading ends and the command's writing ends. The
// caller closes theirs once cmd has started.
func OpenPipes(cmd *exec.Cmd, o Options) (ours []ReadEnd, theirs []*os.File, err error) {
	if o.TTY {
		r, w, err := openTerminal(cmd)
		if err != nil {
			return nil, nil, fmt.Errorf("open terminal: %w", err)
		}
		return []ReadEnd{{File: r, TerminalID: fileID(w)}}, []*os.File{w}, nil
	}
	open := os.Pipe
	switch {
	case o.PerProcess:
		open = passCredSocketPair
	case o.OutputTTY:
		open = func() (r, w *os.File, err error) {
			r, w, err = openOutputTerminal(o.MirrorTerminal)
			if err != nil {
				return nil, nil, fmt.Errorf("open a pseudo-terminal: %w", err)
			}
			return r, w, nil
		}
	}
	for i, unset := range []bool{cmd.Stdout == nil, cmd.Stderr == nil} {
		if !unset {
			continue
		}
		if o.MirrorTerminal && len(theirs) == 1 && sameFile(os.Stdout, os.Stderr) {
			cmd.Stderr = cmd.Stdout // sharing one terminal preserves their order
			continue
		}
		r, w, err := open()
		if err != nil {
			for i := range ours {
				err = errors.Join(err, ours[i].File.Close(), theirs[i].Close())
			}
			return nil, nil, fmt.Errorf("connect output: %w", err)
		}
		if i == 0 {
			cmd.Stdout = w
		} else {
			cmd.Stderr = w
		}
		end := ReadEnd{File: r, IsStderr: i == 1}
		if o.OutputTTY {
			end.TerminalID = fileID(w)
		} else {
			end.WriteEndID = fileID(w)
		}
		ours, theirs = append(ours, end), append(theirs, w)
	}
	return ours, theirs, nil
}

// FileID identifies the pipe or file that f refers to, in the form of ReadEnd.WriteEndID.
func FileID(f *os.File) string { return fileID(f) }

func sameFile(a, b *os.File) bool { return fileID(a) != "" && fileID(a) == fileID(b) }
