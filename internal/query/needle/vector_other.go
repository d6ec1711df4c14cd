//go:build !amd64

package needle

var useAVX2 = false

const stride = 64

func indexProbesAVX2([]byte, *[3]probe) (at int, hit bool) { panic("needle: no AVX2") }

func newlinesAVX2([]int32, []byte, int) (n int, escapes bool) { panic("needle: no AVX2") }
