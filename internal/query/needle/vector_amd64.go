package needle

import "golang.org/x/sys/cpu"

// useAVX2 is a variable only so that tests reach both paths.
var useAVX2 = cpu.X86.HasAVX2 && cpu.X86.HasBMI1

// stride is the number of bytes that the assembly processes at a time. It leaves a shorter remainder to its caller.
const stride = 64

// indexProbesAVX2 returns the first offset in starts at which all probes match, or else the offset of the unprocessed remainder.
// It reads past the end of starts, by up to the probes' offsets.
//
//go:noescape
func indexProbesAVX2(starts []byte, probes *[3]probe) (at int, hit bool)

// newlinesAVX2 stores the offsets of the newlines in text[from:] in dst. It returns their number, and whether there is a
// backslash. The length of text[from:] must be a positive multiple of stride, and at most len(dst).
//
//go:noescape
func newlinesAVX2(dst []int32, text []byte, from int) (n int, escapes bool)
