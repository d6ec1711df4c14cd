package natsserver

import "github.com/logbraid/logbraid/internal/base/private"

type privateConfig = private.Part[options]

// options is the part of a [Config] that users neither set nor see.
type options struct {
	// SavedKeys has the text of key and certificate files by path, and is read in place of those files. It is a pointer so that
	// a Config stays comparable, and prints no key.
	SavedKeys *map[string]string
}
