package filesystem

import (
	"path/filepath"

	"golang.org/x/sys/windows"
)

// MayBeNetworkFS reports whether other machines may have the file system of path mounted. It assumes so for a network drive or
// a drive of unknown type.
func MayBeNetworkFS(path string) bool {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return true
	}
	name, err := windows.UTF16PtrFromString(absolute)
	volume := make([]uint16, len(absolute)+windows.MAX_PATH)
	if err != nil || windows.GetVolumePathName(name, &volume[0], uint32(len(volume))) != nil {
		return true
	}
	switch windows.GetDriveType(&volume[0]) {
	case windows.DRIVE_FIXED, windows.DRIVE_REMOVABLE, windows.DRIVE_RAMDISK:
		return false
	}
	return true
}
