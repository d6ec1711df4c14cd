package filesystem

import (
	"errors"
	"io/fs"
)

// ErrLinkNotFollowed is returned by a Root's Open, Lstat and List for a name behind a symbolic link that is absolute or leads out of
// the tree. It matches fs.ErrNotExist, because the tree has no such file.
var ErrLinkNotFollowed error = linkError{}

type linkError struct{}

func (linkError) Error() string {
	return "a symbolic link in the path is absolute or leads out of the directory"
}
func (linkError) Unwrap() error { return fs.ErrNotExist }

// escapesRoot reports whether an os.Root has refused to leave its tree. Package os does not export that error.
func escapesRoot(err error) bool {
	e, ok := errors.AsType[*fs.PathError](err)
	return ok && e.Err.Error() == "path escapes from parent"
}

// explainEscape replaces that refusal with ErrLinkNotFollowed, and returns any other error unchanged.
func explainEscape(name string, err error) error {
	if escapesRoot(err) {
		return &fs.PathError{Op: "resolve", Path: name, Err: ErrLinkNotFollowed}
	}
	return err
}
