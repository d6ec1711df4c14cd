package logdir

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// A rebuild may find the hidden, staged files of a commit that a kill has interrupted (see stage.go). With the journal entry
// gone, only the seqs in the files show how far that commit got.
//
// After the rebuild, each run resumes behind the highest seq in the visible files. So staged records up to that seq are not
// written again, and adopting the staged files is the only way for their log to get them.

// A stagedCommit is what the interrupted commit's staged files hold. A file whose generation is not above its log's
// highest rotated one is from an older commit, and is always removed.
type stagedCommit struct {
	filesByLog map[string][]journal.FileRange // each log's staged files, oldest first
	firstSeq   map[string]uint64              // the lowest staged seq, by run
	lastSeq    map[string]uint64              // the highest staged seq, by run
}

// A commitProgress is how far the visible files show that a stagedCommit got. A commit writes the main log first.
//
//	progress          the visible files reach                       the kill came                   the staged files are
//	allRunsWritten    the last staged seq of every run              after the main log was written  adopted
//	otherLogWritten   some run's first staged seq, in another log   after the main log was written  adopted
//	atMostMainBegun   neither, or no staged line has a seq          before or during that write     removed
//
// In the last row the main log may be torn. Adopting would make the runs resume after records that it lacks.
//
// That row is wrong if the main log is complete, but ends early because it filters records. A run's staged records up
// to its last seq in the main log are then lost.
type commitProgress int

const (
	atMostMainBegun commitProgress = iota
	otherLogWritten
	allRunsWritten
)

// progress compares the staged seqs with those that a scan has found in the visible files.
func (c stagedCommit) progress(visible *seqScanner) commitProgress {
	runs := slices.Collect(maps.Keys(c.firstSeq))
	endsBeyondVisible := func(run string) bool { return c.lastSeq[run] > visible.maxSeq[run] }
	reachedOutsideMain := func(run string) bool { return c.firstSeq[run] <= visible.maxSeqOutsideMain[run] }
	switch {
	case len(runs) > 0 && !slices.ContainsFunc(runs, endsBeyondVisible):
		return allRunsWritten
	case slices.ContainsFunc(runs, reachedOutsideMain):
		return otherLogWritten
	}
	return atMostMainBegun
}

// resolveStaged adopts or removes the staged files that readAll has found, unless the journal lists staged files. None may stay:
// a later rebuild would adopt it after its records were resent.
func (s *seqScanner) resolveStaged(ctx context.Context) error {
	if len(s.dir.history.Base.Staged) > 0 {
		return nil // recoverStaged handles them
	}
	commit, err := s.readStaged(ctx)
	if err != nil {
		return err
	}
	if commit.progress(s) != atMostMainBegun {
		if err := s.adoptStaged(commit); err != nil {
			return err
		}
	}
	for _, file := range s.staged { // adopted files no longer have this name
		if err := filesystem.IgnoreMissing(s.dir.root.Remove(stagedName(file))); err != nil {
			return err
		}
	}
	return nil
}

// readStaged reads the staged files of the interrupted commit. It leaves the seqs of s as they are.
func (s *seqScanner) readStaged(ctx context.Context) (stagedCommit, error) {
	scanner := &seqScanner{dir: s.dir, lines: s.lines, maxSeq: map[string]uint64{}, minSeq: map[string]uint64{}}
	filesByLog := map[string][]journal.FileRange{}
	slices.SortFunc(s.staged, func(a, b journal.FileRange) int { return cmp.Compare(a.Gen, b.Gen) })
	for _, file := range s.staged {
		lastRotated, err := s.dir.newListCache().highestGen(file.Path)
		if err != nil {
			return stagedCommit{}, err
		}
		if file.Gen <= lastRotated {
			continue // left by an older commit that was rolled back
		}
		if _, err := scanner.readRuns(ctx, stagedName(file), file.To); err != nil {
			return stagedCommit{}, err
		}
		filesByLog[file.Path] = append(filesByLog[file.Path], file)
	}
	if err := ctx.Err(); err != nil {
		return stagedCommit{}, err // readRuns may have stopped early
	}
	return stagedCommit{filesByLog: filesByLog, firstSeq: scanner.minSeq, lastSeq: scanner.maxSeq}, nil
}

// adoptStaged renames the staged files into place, and counts their records as written.
func (s *seqScanner) adoptStaged(commit stagedCommit) error {
	for _, name := range slices.Sorted(maps.Keys(commit.filesByLog)) {
		if err := s.dir.renameStaged(name, commit.filesByLog[name]); err != nil {
			return err
		}
	}
	for run, seq := range commit.lastSeq {
		s.maxSeq[run] = max(s.maxSeq[run], seq)
	}
	return nil
}
