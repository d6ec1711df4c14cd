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

// MaxOpen is how many log files may be open. Handles have no limit to speak of.
func MaxOpen() int { return 4096 }

func ownerOf(fs.FileInfo) Owner { return Owner{} }
