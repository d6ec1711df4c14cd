//go:build !unix

package filesystem

import (
	"io/fs"
	"os"
)

const openFlags = 0

// identity is not told by fs.FileInfo here: files are known by length and checksum.
func identity(fs.FileInfo) FileID { return FileID{} }

// syncDir does nothing: directories cannot be synced here.
func syncDir(*os.File) error { return nil }

// MaxOpen is how many log files may be open.
func MaxOpen() int { return 256 }

func ownerOf(fs.FileInfo) Owner { return Owner{} }
