package logdir

import (
	"crypto/rand"
	"io"
	"os"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// HasRoom reports whether size more bytes fit into the directory. It writes and removes them, because the free space reveals neither
// a quota nor a lack of inodes. It uses the journal's temporary file, so the next start removes what a kill leaves.
func (d *Dir) HasRoom(size int64) bool {
	if d.err != nil {
		return false
	}
	if free, err := filesystem.FreeSpace(d.path); err == nil && free < uint64(size) {
		return false // do not take the last bytes from other programs
	}
	h, err := d.root.Open(journalTempName, os.O_RDWR|os.O_CREATE|os.O_TRUNC|os.O_APPEND)
	if err != nil {
		return false
	}
	_, err = io.CopyN(h, rand.Reader, size) // a file system that compresses needs no room for zeros
	written := err == nil && h.Sync() == nil
	err = h.Close()
	_ = d.root.Remove(journalTempName)
	return written && err == nil
}
