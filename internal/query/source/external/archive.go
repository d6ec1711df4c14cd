package external

import "github.com/logbraid/logbraid/internal/query/logfile"

// An archiveCheck recognizes a zip or tar archive, which readers do not unpack, by the first bytes of a file or pipe.
type archiveCheck struct {
	begun      bool
	format     string // "zip" or "tar"; "" if the input is no archive
	compressed bool   // otherwise its first member is stored as plain text
}

// checkArchive examines the first bytes of an input.
func checkArchive(head []byte) archiveCheck {
	const zipMethodOffset = 8 // in the local file header; method 0 is "stored"
	a := archiveCheck{begun: len(head) > 0, format: logfile.ArchiveFormat(head)}
	a.compressed = a.format == "zip" && len(head) > zipMethodOffset && head[zipMethodOffset] != 0
	return a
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
	advice := logfile.UnpackAdvice(a.format)
	if a.compressed {
		return name + " is not read: " + advice
	}
	return name + " is read as plain text, but " + advice
}
