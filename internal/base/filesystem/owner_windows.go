package filesystem

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"unsafe"

	"golang.org/x/sys/windows"
)

func chownIfRootOwned(*os.File, Owner) {}

func isPrivate(mode fs.FileMode) bool { return mode&0o077 == 0 }

// PrivateAttributes returns the equivalent of the modes 0600 and 0700, which Windows ignores. It grants access to this user,
// and to the system and the administrators, which correspond to root. Nothing is inherited from the parent, and all children
// inherit this access.
var PrivateAttributes = sync.OnceValues(func() (*windows.SecurityAttributes, error) {
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return nil, err
	}
	sddl := "D:P(A;OICI;FA;;;" + user.User.Sid.String() + ")(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)"
	descriptor, err := windows.SecurityDescriptorFromString(sddl)
	if err != nil {
		return nil, err
	}
	return &windows.SecurityAttributes{Length: uint32(unsafe.Sizeof(windows.SecurityAttributes{})), SecurityDescriptor: descriptor}, nil
})

func mkdirAll(path string, mode fs.FileMode) error {
	if !isPrivate(mode) {
		return os.MkdirAll(path, mode)
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return nil
	}
	if parent := filepath.Dir(path); parent != path {
		if err := mkdirAll(parent, mode); err != nil {
			return err
		}
	}
	err := mkdirPrivate(path)
	if info, statErr := os.Stat(path); statErr == nil && info.IsDir() { // another process may have created it
		return nil
	}
	return err
}

func (r osRoot) mkdirPrivate(name string) error { return mkdirPrivate(filepath.Join(r.Name(), name)) }

func mkdirPrivate(path string) error {
	private, err := PrivateAttributes()
	var name *uint16
	if err == nil {
		name, err = windows.UTF16PtrFromString(path)
	}
	if err == nil {
		err = windows.CreateDirectory(name, private)
	}
	if err != nil {
		return &fs.PathError{Op: "mkdir", Path: path, Err: err}
	}
	return nil
}
