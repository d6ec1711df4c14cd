package collector

import (
	"math"
	"runtime/debug"
	"sync"
)

// ballastSize is how much more garbage a process with a collector may accumulate before Go collects it, in bytes.
const ballastSize = 32 << 20

// allocateBallast makes the garbage collector of this process run less often, once for all collectors in it.
//
// Each message makes garbage of its size in the server and once more in nats.go, while little stays alive. With Go's smallest heap
// of 4 MiB, that took a quarter of a busy collector's processor time. Go collects more rarely when the heap is larger, so a block
// that is never touched makes it larger. The block takes no memory.
//
// A memory limit (GOMEMLIMIT) would count the block as used, so with one there is none.
var allocateBallast = sync.OnceValue(func() []byte {
	if debug.SetMemoryLimit(-1) != math.MaxInt64 {
		return nil
	}
	return make([]byte, ballastSize)
})
