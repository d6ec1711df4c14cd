package external

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/logbraid/logbraid/internal/query/logfile"
)

// An activeText reads the file that is being written. It ends for good once it is stale.
type activeText struct {
	handle *os.File
	info   os.FileInfo // when it was last seen under the log's name, and not stale
	prefix []byte      // its first bytes, at most prefixSize
	offset int64       // where the next Read begins
	// landmark is the offset of a byte of text, in a file whose prefix is blank; otherwise 0. A writer that keeps its offset across
	// a truncation leaves NULs there.
	landmark int64
	// stale means that the file may no longer continue the text that was read, so any rest of that is in a copy. It is set once
	// the file was truncated, even if it has grown beyond its former size since, and by the follower for nameWasEmpty.
	stale bool
}

// newActiveText takes over handle.
func newActiveText(handle *os.File) (*activeText, error) {
	a := &activeText{handle: handle}
	var err error
	a.info, err = handle.Stat()
	if err == nil {
		err = a.checkTruncated()
	}
	if err != nil {
		handle.Close()
		return nil, fmt.Errorf("read the log: %w", err)
	}
	return a, nil
}

// Read implements io.Reader. Reading can continue after io.EOF.
func (a *activeText) Read(p []byte) (int, error) {
	n, readErr := a.handle.ReadAt(p, a.offset)
	if err := a.checkTruncated(); err != nil { // after the read, which may have got the new text
		return 0, err
	}
	if a.stale {
		return 0, io.EOF
	}
	a.offset += int64(n)
	return n, readErr
}

func (a *activeText) checkTruncated() error {
	info, err := a.handle.Stat()
	if err != nil {
		return err
	}
	prefix, err := io.ReadAll(io.NewSectionReader(a.handle, 0, prefixSize))
	if err != nil {
		return err
	}
	written := bytes.TrimRight(a.prefix, "\x00") // a writer may fill in space that it has reserved
	erased := a.landmark > 0 && a.isNUL(a.landmark)
	replaced := info.Size() < a.offset || !bytes.HasPrefix(prefix, written)
	a.stale = a.stale || erased || replaced
	if a.stale {
		return nil
	}
	a.prefix = prefix
	if a.landmark == 0 && isBlank(prefix) {
		end := logfile.ReadBytesBefore(a.handle, info.Size())
		if text := bytes.TrimRight(end, "\x00"); len(text) > 0 {
			a.landmark = info.Size() - int64(len(end)-len(text)) - 1
		}
	}
	return nil
}

func (a *activeText) isNUL(offset int64) bool {
	var b [1]byte
	n, _ := a.handle.ReadAt(b[:], offset) // reading the text reports the error
	return n == 1 && b[0] == 0
}

// isBlank reports whether a prefix has only NULs, and so does not identify its file.
func isBlank(prefix []byte) bool {
	return len(prefix) > 0 && len(bytes.TrimRight(prefix, "\x00")) == 0
}

// close accepts nil.
func (a *activeText) close() {
	if a != nil {
		a.handle.Close()
	}
}
