package logdir

import (
	"errors"
)

var (
	// ErrLost is returned while the log directory is gone or replaced by another.
	ErrLost = errors.New("log directory lost")
	// ErrClosed is returned after Close.
	ErrClosed = errors.New("log directory is closed")
	// ErrReservedName is returned by File for a name that the Dir uses itself, such as app.log.000001.
	ErrReservedName = errors.New("name is reserved for rotated files")
	// ErrOutside is returned by File for a path that is not below the directory.
	ErrOutside = errors.New("not below the log directory")
)
