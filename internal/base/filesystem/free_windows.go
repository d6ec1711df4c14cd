package filesystem

import "golang.org/x/sys/windows"

// FreeSpace returns the bytes that are left on a directory's disk for this user.
func FreeSpace(dir string) (free uint64, err error) {
	name, err := windows.UTF16PtrFromString(dir)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(name, &free, nil, nil)
	}
	return free, err
}
