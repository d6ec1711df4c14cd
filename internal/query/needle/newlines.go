package needle

import (
	"bytes"
	"slices"
)

// Newlines appends the offsets of the newlines in text, which must be shorter than 2 GiB. It also reports whether text has a
// backslash, which costs nothing in the same pass.
func Newlines(dst []int32, text []byte) (offsets []int32, escapes bool) {
	at := 0
	for useAVX2 && len(text)-at >= stride {
		// Any byte may be a newline, so a call gets no more bytes than dst has room for.
		dst = slices.Grow(dst, 4<<10)
		end := at + min(len(text)-at, cap(dst)-len(dst))/stride*stride
		n, found := newlinesAVX2(dst[len(dst):cap(dst)], text[:end], at)
		dst, at, escapes = dst[:len(dst)+n], end, escapes || found
	}
	escapes = escapes || bytes.IndexByte(text[at:], '\\') >= 0
	for {
		i := bytes.IndexByte(text[at:], '\n')
		if i < 0 {
			return dst, escapes
		}
		dst, at = append(dst, int32(at+i)), at+i+1
	}
}
