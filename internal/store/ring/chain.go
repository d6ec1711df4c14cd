package ring

import (
	"encoding/binary"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/machine"
)

// The files of an unlimited ring form a chain. counterNewestFile in the header is the first ordinal of the newest further file.
// In each further file, that counter is the first ordinal of the file before it. Version 5 also allows 0, for unknown.
//
// So a drainer can tell a partial copy. Delivering one would declare the other records lost, and the log would then not take them
// from the original.

const linkOffset = staticHeaderSize + 8*counterNewestFile

// segmentHeader returns the start of a further file that follows the newest segment.
func (r *Ring) segmentHeader() []byte {
	header := make([]byte, linkOffset, linkOffset+8)
	copy(header, r.header[:staticHeaderSize])
	return binary.NativeEndian.AppendUint64(header, packCounter(r.newestSegment().first))
}

// readLink returns the first ordinal of the file before the one at path, or 0 if that is the first file or is not known.
func readLink(path string) uint64 {
	f, err := filesystem.OpenFile(path, os.O_RDONLY|filesystem.NoFollow, 0)
	if err != nil {
		return 0 // loading the file reports it
	}
	defer f.Close()
	var word [8]byte
	_, _ = f.ReadAt(word[:], linkOffset) // zeros are not a valid counter
	return optionalCounter(binary.NativeEndian.Uint64(word[:]))
}

// MissingFile returns the name of a file with pending records that a newly opened leftover lacks. It returns "" if there is
// none, or if a full disk or a reset of this machine explains it.
func (r *Ring) MissingFile() string {
	wasReset := r.info.Machine.Host == machine.This().Host && r.info.MayHaveLostTail(r.Path())
	if wasReset || r.OwnerHadSpilled() {
		return ""
	}
	isMissing := func(first, end uint64) bool {
		hasPending := first > 0 && end > max(first, r.openedHead)
		return hasPending && !slices.ContainsFunc(r.extraSegments, func(s *segment) bool { return s.first == first })
	}
	if newest := optionalCounter(r.counters[counterNewestFile]); isMissing(newest, r.counter(counterTail)) {
		return segmentPath(r.Path(), newest)
	}
	for _, s := range r.extraSegments {
		if before := readLink(s.filePath); isMissing(before, s.first) {
			return segmentPath(r.Path(), before)
		}
	}
	return ""
}
