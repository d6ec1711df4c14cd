package natsconn

import (
	"os"

	"github.com/gofrs/flock"
)

// Announced reports whether a master's server listens at the address in the URL file; see [Announce].
func Announced(urlFile string) bool {
	l := flock.New(urlFile+lockSuffix, flock.SetFlag(os.O_RDONLY))
	free, err := l.TryRLock()
	_ = l.Close()
	return err == nil && !free
}
