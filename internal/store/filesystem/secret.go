package filesystem

import (
	"errors"
	"os"
	"path/filepath"
)

// WriteSecret replaces a small file, with mode 0600, in one step: a reader sees the old text or the new one, never a
// part, also after a power cut. The file belongs to the owner of its directory, so that a command run with sudo does not
// lock a service out of its own state.
func WriteSecret(path, text string) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".new-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // where it was renamed there is nothing to remove
	giveToDirOwner(f)
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
