package source

import (
	"fmt"
	"os"
)

// A CaveatRequest says what [Source.Caveats] checks. A source may check more.
type CaveatRequest struct {
	SkipFiles   bool
	SkipBuffers bool // checking them may wait briefly, to distinguish stuck records from those in transit

	Paths []string // of all sources that are read, whose files are not unrecognized
	Dirs  DirCache
}

// NewCaveatRequest returns the request for all caveats of sources that are read together.
func NewCaveatRequest(sources []Source) CaveatRequest {
	req := CaveatRequest{Dirs: DirCache{}}
	for _, s := range sources {
		req.Paths = append(req.Paths, s.Describe().Path)
	}
	return req
}

// Caveats are the notes on a source's files. Each may be empty.
type Caveats struct {
	TextCopy     string `json:"text_copy,omitempty"`
	Unrecognized string `json:"unrecognized,omitempty"`
	Truncated    string `json:"truncated,omitempty"`
	Undelivered  string `json:"undelivered,omitempty"`
}

// OmissionsNote returns a note on the records of the directory that the source never received. It returns "" if the source received
// all of them, or if the user named the file.
func (s Info) OmissionsNote() string {
	if lacks := s.Handler.DescribeOmissions(); lacks != "" && !s.NamedByUser {
		return fmt.Sprintf("this is only part of the log in %s: %s", s.Dir, lacks)
	}
	return ""
}

// A DirCache lists each directory once, since a shell pattern may name thousands of its files.
type DirCache map[string][]os.DirEntry

// List returns the entries of a directory.
func (c DirCache) List(dir string) []os.DirEntry {
	if c[dir] == nil {
		c[dir], _ = os.ReadDir(dir) // reading the files reports the error
	}
	return c[dir]
}
