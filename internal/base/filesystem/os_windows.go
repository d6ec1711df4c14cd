package filesystem

import (
	"io/fs"
	"os"
)

const openFlags = 0

// fileID returns zero, because fs.FileInfo has no file id on Windows. Files are recognized by length and checksum instead.
func fileID(fs.FileInfo) FileID { return FileID{} }

// syncDir does nothing, because Windows cannot sync directories.
func syncDir(*os.File) error { return nil }

// MaxOpenFiles returns how many log files may be open. Windows has no practical limit on handles.
func MaxOpenFiles() int { return 4096 }

func ownerOf(fs.FileInfo) Owner { return Owner{} }
