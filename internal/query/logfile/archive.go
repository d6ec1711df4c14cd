package logfile

import "bytes"

// ArchiveFormat returns "zip" or "tar" if head is the beginning of such an archive, and otherwise "".
func ArchiveFormat(head []byte) string {
	const tarMagicOffset = 257
	magic := head[min(len(head), tarMagicOffset):]
	switch {
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		return "zip"
	case bytes.HasPrefix(magic, []byte("ustar\x00")), bytes.HasPrefix(magic, []byte("ustar  \x00")): // POSIX, and GNU
		return "tar"
	}
	return ""
}

// UnpackAdvice tells the user what to do with an archive, since readers do not unpack one.
func UnpackAdvice(format string) string { return "it is a " + format + " archive; unpack it first" }
