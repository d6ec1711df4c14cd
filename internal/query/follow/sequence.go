package follow

import (
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A Sequence tracks a read through the files of one log. Call Start with the first listing, if it has files, and Enter before
// each file. A follower then calls Unread with each new listing, and enters those files in turn.
type Sequence struct {
	path      string
	following bool

	rotatedGen       uint64 // generation of the newest rotated file that was read or skipped
	unnumberedFiles  uint64 // active files followed since then, whose generations are unknown
	activeGen        uint64 // lower bound of the active file's generation at the start; 0 if unknown or already checked
	externalRotation bool   // another program also rotates the files, so a gap in the generations proves nothing

	doneHeads    []doneHead // heads of the newest files that were read or skipped, oldest first
	resumeOffset int64      // the offset reached in the last of them when it was emptied, as by copytruncate
}

// NewSequence returns the Sequence for the log at path. Unless following is set, it only detects missing files.
func NewSequence(path string, following bool) Sequence {
	return Sequence{path: path, following: following}
}

// Generation returns the generation of the newest rotated file that was read or skipped.
func (s *Sequence) Generation() uint64 { return s.rotatedGen }

// Start skips the files before all[first]. activeGen is the journal's generation from before the listing, or 0.
func (s *Sequence) Start(all []logfile.File, first int, activeGen uint64) {
	if slices.ContainsFunc(all, rotatedExternally) {
		s.externalRotation = true
	}
	s.rotatedGen = logfile.MaxGeneration(all[:first])
	if generation := all[first].Generation; generation > 0 {
		s.rotatedGen = max(s.rotatedGen, generation-1) // files deleted before the start are not a gap
	}
	for _, p := range all[max(0, first-maxDoneHeads):first] {
		s.markDone(p)
	}
	s.activeGen = activeGen
}

// rotatedExternally reports whether another program, such as logrotate, has named the file.
func rotatedExternally(p logfile.File) bool { return p.Scheme > layout.SchemeNative }

// Enter moves on to files[i], and reports whether a file is missing before it.
func (s *Sequence) Enter(files []logfile.File, i int) (afterGap bool) {
	p := files[i]
	if rotatedExternally(p) {
		s.externalRotation = true
	}
	afterGap = s.hasGapBefore(files, i)
	if i == len(files)-1 {
		s.activeGen = 0 // it describes only the first listing
	}
	if p.Generation > 0 {
		s.rotatedGen = p.Generation
		s.unnumberedFiles = 0
	}
	if p.ActiveHandle == nil {
		s.markDone(p)
	}
	return afterGap
}

// maxGenerationGap is more files than a log ever loses. A larger jump in generations means that a collector took a Unix time in a
// file name for a generation.
const maxGenerationGap = 10_000_000

// hasGapBefore reports whether a gap in the generations or file names shows that a file is missing before all[i].
func (s *Sequence) hasGapBefore(all []logfile.File, i int) bool {
	p := all[i]
	generation := p.Generation
	if p.ActiveHandle != nil && i > 0 && s.activeGen < maxGenerationGap {
		generation = s.activeGen
	}
	nextGeneration := s.rotatedGen + s.unnumberedFiles + 1
	generationSkipped := !s.externalRotation && generation > nextGeneration
	nameSkipped := i > 0 && layout.CountMissingBetween(all[i-1].File, p.File) > 0
	if !generationSkipped && !nameSkipped {
		return false
	}
	// A log need not begin at generation 1, and nothing is missing before its first file.
	return generation == 0 || generation > layout.FirstGeneration(s.path)
}

// Unread returns the files of a listing that remain to be read, if any, and the offset at which to start in the first.
// afterGap means that a file may be missing before them, in a way that Enter cannot detect.
func (s *Sequence) Unread(all []logfile.File) (unread []logfile.File, offset int64, afterGap bool) {
	if n := logfile.MaxGeneration(all); 0 < n && n < s.rotatedGen {
		s.rotatedGen = 0 // the directory was emptied, and the generations restarted
	}
	unread, offset = s.afterDone(all)
	s.resumeOffset = 0
	if !slices.ContainsFunc(unread, func(p logfile.File) bool { return p.ActiveHandle != nil || p.Head() != 0 }) {
		return nil, 0, false
	}
	lostTrack := len(s.doneHeads) > 0 && len(unread) == len(all) && offset == 0 // every finished file is gone
	// logrotate's names do not show whether a file is missing in between.
	afterGap = lostTrack && rotatedExternally(all[0]) && all[0].Head() != 0
	return unread, offset, afterGap
}

// afterDone returns the files after the newest finished one, and the offset at which to start in the first of them.
func (s *Sequence) afterDone(all []logfile.File) ([]logfile.File, int64) {
	for i, p := range slices.Backward(all) {
		at := s.doneIndex(p)
		if p.ActiveHandle != nil || at < 0 {
			continue
		}
		if at == len(s.doneHeads)-1 {
			s.rotatedGen = max(s.rotatedGen, p.Generation)
			s.unnumberedFiles = 0
			if s.resumeOffset > 0 {
				return all[i:], s.resumeOffset // resume in the copy that logrotate's copytruncate made
			}
		}
		return all[i+1:], 0
	}
	return all, 0
}

// maxDoneHeads is how many finished files a follower remembers. One would suffice if files were always deleted oldest first.
const maxDoneHeads = 8

// markDone records that a follower need not read a file again. It stores the file's head, which survives renaming and
// compression.
func (s *Sequence) markDone(p logfile.File) {
	if s.following {
		s.markHeadDone(doneHead{hash: p.Head()})
	}
}

// A doneHead identifies a finished file.
type doneHead struct {
	hash uint32
	// emptied is set if the file was truncated to nothing. Only another program's copy is then the same file. After a rollback,
	// the writer may begin a longer file with the same line.
	emptied bool
}

func (s *Sequence) markHeadDone(head doneHead) {
	if head.hash != 0 && !slices.Contains(s.doneHeads, head) {
		excess := max(0, len(s.doneHeads)-maxDoneHeads)
		s.doneHeads = append(s.doneHeads[excess:], head)
	}
}

// doneIndex returns the last position of a file in s.doneHeads, or -1.
func (s *Sequence) doneIndex(p logfile.File) int {
	hash := p.Head()
	for i, head := range slices.Backward(s.doneHeads) {
		if head.hash == hash && (!head.emptied || rotatedExternally(p)) {
			return i
		}
	}
	return -1
}

// writerSwitched reports whether the writer has switched from f to another file. A rename does not prove that: the writer
// takes up to a second to notice that another program has renamed its file.
func (s *Sequence) writerSwitched(f *os.File) bool {
	if layout.SameFile(s.path, f) {
		return false
	}
	all, done, err := logfile.List(s.path)
	defer done()
	if err == nil && len(all) == 0 {
		s.rotatedGen = 0 // the directory was emptied
	}
	if n := logfile.MaxGeneration(all); n > 0 && n != s.rotatedGen {
		return true // the writer has rotated a file itself
	}
	newest, head := newestWithLines(all)
	if head == 0 {
		return false
	}
	if newest.ActiveHandle != nil {
		return true // the writer has begun a new active file
	}
	// The newest lines are in a rotated file. If that is neither f nor a finished file, the writer wrote it after f.
	followed := logfile.File{ActiveHandle: f}
	return head != followed.Head() && s.doneIndex(newest) < 0
}

// newestWithLines returns the last file of a listing that has a line, and its head. The head is 0 if there is no such file.
func newestWithLines(all []logfile.File) (newest logfile.File, head uint32) {
	for _, p := range slices.Backward(all) {
		if head := p.Head(); head != 0 {
			return p, head
		}
	}
	return logfile.File{}, 0
}
