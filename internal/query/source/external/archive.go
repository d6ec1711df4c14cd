package external

import "bytes"

// archiveHeadSize is how many of its first bytes identify an archive.
const archiveHeadSize = 512

// An archiveCheck recognizes a zip or tar archive, which readers do not unpack, by the first bytes of a file or pipe.
type archiveCheck struct {
	begun      bool
	format     string // "zip" or "tar"; "" if the input is no archive
	compressed bool   // otherwise its first member is stored as plain text
}

// checkArchive examines the first bytes of an input.
func checkArchive(head []byte) archiveCheck {
	const (
		zipMethodOffset = 8 // in the local file header; method 0 is "stored"
		tarMagicOffset  = 257
	)
	magic := head[min(len(head), tarMagicOffset):]
	switch {
	case len(head) > zipMethodOffset && bytes.HasPrefix(head, []byte("PK\x03\x04")):
		return archiveCheck{begun: true, format: "zip", compressed: head[zipMethodOffset] != 0}
	case bytes.HasPrefix(magic, []byte("ustar\x00")), bytes.HasPrefix(magic, []byte("ustar  \x00")): // POSIX, and GNU
		return archiveCheck{begun: true, format: "tar"}
	}
	return archiveCheck{begun: len(head) > 0}
}

func (a archiveCheck) found() bool { return a.format != "" }

// filter takes each chunk of the input in turn, and returns what is worth parsing.
func (a *archiveCheck) filter(chunk []byte) []byte {
	if !a.begun {
		*a = checkArchive(chunk)
	}
	if a.compressed {
		return nil
	}
	return chunk
}

func (a archiveCheck) note(name string) string {
	advice := "it is a " + a.format + " archive; unpack it first"
	if a.compressed {
		return name + " is not read: " + advice
	}
	return name + " is read as plain text, but " + advice
}
