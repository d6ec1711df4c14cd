package verdict

import (
	"fmt"
	"strings"
)

// SeqRanges are ascending ranges of a run's seqs, such as "1-94 201-350". The type is a string so that structs containing it are
// comparable.
type SeqRanges string

// maxSeqRanges limits the size of SeqRanges, which the journal rewrites with each commit of a run.
const maxSeqRanges = 16

// With returns s with the range first-last appended. It keeps the latest maxSeqRanges ranges, so it may lack seqs that were added.
func (s SeqRanges) With(first, last uint64) SeqRanges {
	all := append(strings.Fields(string(s)), fmt.Sprintf("%d-%d", first, last))
	return SeqRanges(strings.Join(all[max(0, len(all)-maxSeqRanges):], " "))
}

// Covering is like With, but joins the two oldest ranges to make room. So it may have seqs that were never added, and lacks none.
func (s SeqRanges) Covering(first, last uint64) SeqRanges {
	if all := strings.Fields(string(s)); len(all) >= maxSeqRanges {
		from, _, _ := strings.Cut(all[0], "-")
		_, to, _ := strings.Cut(all[1], "-")
		all[1] = from + "-" + to
		s = SeqRanges(strings.Join(all[1:], " "))
	}
	return s.With(first, last)
}

// All yields the first and the last seq of each range. It omits a malformed one.
func (s SeqRanges) All(yield func(first, last uint64) bool) {
	for span := range strings.FieldsSeq(string(s)) {
		var first, last uint64
		_, err := fmt.Sscanf(span, "%d-%d", &first, &last)
		valid := err == nil && 0 < first && first <= last
		if valid && !yield(first, last) {
			return
		}
	}
}
