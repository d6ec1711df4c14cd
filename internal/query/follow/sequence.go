package follow

import (
	"cmp"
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

	last       Place  // after the file that was entered last
	rotatedGen uint64 // generation of the newest rotated file that was read or skipped
	activeGen  uint64 // lower bound of the active file's generation in the current listing, or 0

	// namesOnly is set during the first listing of a new read, if some files have logrotate's names or are backups. Those outlive
	// newer files of the writer, or the reverse, and files that were deleted before the start are not a gap.
	namesOnly bool

	doneHeads    []doneHead // heads of the newest files that were read or skipped, oldest first
	resumeOffset int64      // the offset reached in the last of them when it was emptied, as by copytruncate
}

// NewSequence returns the Sequence for the log at path. Unless following is set, it only detects missing files. written is the
// journal's position from before the first listing, or zero.
func NewSequence(path string, following bool, written layout.Cursor) Sequence {
	return Sequence{path: path, following: following, last: PlaceAt(written), activeGen: written.Generation}
}

// Generation returns the generation of the newest rotated file that was read or skipped.
func (s *Sequence) Generation() uint64 { return s.rotatedGen }

// Start skips the files before all[first]. resumed is set if the read continues an earlier one.
func (s *Sequence) Start(all []logfile.File, first int, resumed bool) {
	s.last = Place{}
	s.namesOnly = !resumed && slices.ContainsFunc(all, rotatedExternally)
	s.rotatedGen = logfile.MaxGeneration(all[:first])
	for _, p := range all[max(0, first-maxDoneHeads):first] {
		s.markDone(p)
	}
}

// rotatedExternally reports whether another program, such as logrotate, has named the file.
func rotatedExternally(p logfile.File) bool { return p.Scheme > layout.SchemeNative }

// Enter moves on to a file, and reports whether an unread file is missing before it.
func (s *Sequence) Enter(p logfile.File) (afterGap bool) {
	from := s.last
	if s.namesOnly && (from.Generation == 0 || p.Generation == 0) {
		from = Place{finished: from.finished}
	}
	s.rotatedGen = cmp.Or(p.Generation, s.rotatedGen)
	s.last = Place{Generation: p.Generation, Offset: endOfFile, finished: &p}
	if p.ActiveHandle != nil {
		p.Generation = s.activeGen
		s.last.Generation = cmp.Or(s.activeGen, s.rotatedGen+1)
	} else {
		s.markDone(p)
	}
	if rotatedExternally(p) {
		s.last = Place{Head: p.Head(), finished: &p} // it may be a backup, whose end is not that of its generation
	}
	_, deleted := FindUnread(s.path, from, []logfile.File{p})
	return deleted > 0
}

// Unread returns the files of a listing that remain to be read, if any, and the offset at which to start in the first.
// activeGen is the journal's generation from before the listing, or 0.
func (s *Sequence) Unread(all []logfile.File, activeGen uint64) (unread []logfile.File, offset int64) {
	s.activeGen = activeGen
	s.namesOnly = false
	if s.last.finished != nil {
		s.last.Offset = endOfFile
		s.last.finished = nil // names may mean other files in this listing
	}
	unread, offset = s.afterDone(all)
	s.resumeOffset = 0
	lostTrack := len(unread) == len(all) && offset == 0 // every finished file is gone
	if n := logfile.MaxGeneration(all); 0 < n && n < s.rotatedGen {
		s.rotatedGen = 0 // the directory was emptied, and the generations restarted
		if lostTrack {
			s.last = PlaceAt(layout.Cursor{})
		}
	}
	if !slices.ContainsFunc(unread, func(p logfile.File) bool { return p.ActiveHandle != nil || p.Head() != 0 }) {
		return nil, 0
	}
	if lostTrack && rotatedExternally(all[0]) {
		next, _ := FindUnread(s.path, s.last, all) // skip old backups; Enter reports what is missing
		unread = all[next:]
	}
	return unread, offset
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
			s.last.Generation = cmp.Or(p.Generation, s.last.Generation)
			s.last.finished = &p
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
