package external

import (
	"bytes"
	"fmt"
	"io"
	"os"
)

// An activeText reads the file that is being written. It ends for good once the file was truncated, even if that has grown
// beyond its former size since.
type activeText struct {
	handle    *os.File
	info      os.FileInfo // when it was last seen under the log's name, and not truncated
	prefix    []byte      // its first bytes, at most prefixSize
	offset    int64
	truncated bool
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
	if a.truncated {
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
	a.truncated = a.truncated || info.Size() < a.offset || !bytes.HasPrefix(prefix, written)
	if !a.truncated {
		a.prefix = prefix
	}
	return nil
}

// close accepts nil.
func (a *activeText) close() {
	if a != nil {
		a.handle.Close()
	}
}
