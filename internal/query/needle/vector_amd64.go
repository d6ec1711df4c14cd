package needle

import "golang.org/x/sys/cpu"

// useAVX2 is a variable only so that tests reach both paths.
var useAVX2 = cpu.X86.HasAVX2 && cpu.X86.HasBMI1

// stride is how many bytes the assembly takes at a time. It leaves a shorter rest to its caller.
const stride = 64

// probeAVX2 returns the first offset in starts at which all probes hold, or else where the rest begins. It reads behind starts,
// by as much as the probes' offsets.
//
//go:noescape
func probeAVX2(starts []byte, probes *[3]probe) (at int, hit bool)

// newlinesAVX2 stores the offsets of the newlines in text[from:], whose length is a positive multiple of stride and at most
// that of dst, and returns their number, and whether there is a backslash.
//
//go:noescape
func newlinesAVX2(dst []int32, text []byte, from int) (n int, escapes bool)
