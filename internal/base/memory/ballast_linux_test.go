package memory

import (
	"math"
	"os"
	"runtime/debug"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

func TestBallastIsNotResidentWhenMemoryIsReused(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	for cycle := range 4 {
		debug.FreeOSMemory()
		AcquireBallast()
		block := unsafe.StringData(ballast.block.String())
		pages := make([]byte, ballastSize/os.Getpagesize())
		_, _, errno := unix.Syscall(unix.SYS_MINCORE,
			uintptr(unsafe.Pointer(block)), ballastSize, uintptr(unsafe.Pointer(&pages[0])))
		ReleaseBallast()
		if errno != 0 {
			t.Skip("mincore:", errno)
		}
		resident := 0
		for _, page := range pages {
			resident += int(page & 1)
		}
		if resident > len(pages)/2 {
			t.Fatalf("cycle %d: got %d of %d pages resident, want hardly any", cycle, resident, len(pages))
		}
	}
}
