package journal

import (
	"cmp"
	"slices"
)

// A Generation is the catalog's entry for one file of a log: what a reader must find for the log to be complete. The
// Entry outlives the file, unless retention deletes that.
type Generation struct {
	Path string `json:"path"`
	Gen  uint64 `json:"gen"`
	Content
	// Moved: the file was seen under a name that logrotate gives, so logrotate's retention applies to it.
	Moved bool `json:"moved,omitempty"`
}

// Content identifies and measures what was committed to a generation.
type Content struct {
	Head  uint32 `json:"head,omitempty"`  // layout.HeadOf its first line
	Lines uint64 `json:"lines,omitempty"` // behind Base
	// Base is how many bytes the file had when the catalog took it over. Their lines were never counted.
	Base int64 `json:"base,omitempty"`
}

// Retired says that retention deletes the generations of a file up to Gen. It is on the disk before they are deleted.
type Retired struct {
	Path string `json:"path"`
	Gen  uint64 `json:"gen"`
}

// Generations returns what a log must have, oldest first: its closed files, and the active one unless that is empty.
func (s *State) Generations(path string) []Generation {
	all := slices.Clone(s.Closed[path])
	if f := s.Files[path]; f.To > 0 || f.Lines > 0 {
		all = append(all, f.generation())
	}
	return all
}

func (f File) generation() Generation {
	return Generation{Path: f.Path, Gen: f.Gen, Content: f.Content}
}

// NextGen is the lowest number that a new generation of a file may have.
func (s *State) NextGen(path string) uint64 {
	last := s.Retired[path]
	if closed := s.Closed[path]; len(closed) > 0 {
		last = max(last, closed[len(closed)-1].Gen)
	}
	return last + 1
}

// Close notes that nothing more is written to the active generation of a file.
func (s *State) Close(path string) {
	if f := s.Files[path]; f.To > 0 || f.Lines > 0 {
		s.put(f.generation())
	}
	delete(s.Files, path)
}

func (s *State) put(g Generation) {
	closed := s.Closed[g.Path]
	i, known := slices.BinarySearchFunc(closed, g.Gen, func(g Generation, gen uint64) int { return cmp.Compare(g.Gen, gen) })
	if known {
		closed[i] = g
	} else {
		s.Closed[g.Path] = slices.Insert(closed, i, g)
	}
}
