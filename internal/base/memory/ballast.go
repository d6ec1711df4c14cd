package memory

import (
	"math"
	"runtime/debug"
	"strings"
	"sync"
)

// ballastSize is how much more garbage a process with a collector may accumulate before Go collects it, in bytes.
const ballastSize = 32 << 20

// ballast makes the garbage collector of this process run less often while a collector is open. They all share it.
//
// Each message makes garbage of its size in the server and once more in nats.go, while little stays alive. With Go's smallest heap
// of 4 MiB, that took a quarter of a busy collector's processor time. Go collects more rarely when the heap is larger, so a block
// that is never touched makes it larger. It counts as live heap, and the additional garbage is resident memory.
//
// A memory limit (GOMEMLIMIT) would count the block as used, so with one there is none.
var ballast struct {
	sync.Mutex
	// A Builder does not clear its memory. make clears memory that was used before, and so makes all of it resident.
	block strings.Builder
	users int
}

// AcquireBallast keeps the ballast until the matching ReleaseBallast.
func AcquireBallast() {
	ballast.Lock()
	defer ballast.Unlock()
	ballast.users++
	if ballast.users == 1 && debug.SetMemoryLimit(-1) == math.MaxInt64 {
		ballast.block.Grow(ballastSize)
	}
}

// ReleaseBallast frees the ballast if this was its last user.
func ReleaseBallast() {
	ballast.Lock()
	defer ballast.Unlock()
	ballast.users--
	if ballast.users == 0 {
		ballast.block.Reset()
	}
}

// BallastBytes returns the size of the ballast that the process holds now.
func BallastBytes() int {
	ballast.Lock()
	defer ballast.Unlock()
	return ballast.block.Cap()
}
