package aggregate

import (
	"encoding/json"
	"slices"
)

// share is the fraction of a group's records for which a condition holds. It is given every record.
type share struct{ all, matches uint64 }

func (s *share) add(v *value) {
	s.all++
	if v.raw != nil {
		s.matches++
	}
}

func (s *share) result() json.RawMessage {
	if s.all == 0 {
		return nil
	}
	return floatJSON(float64(s.matches) / float64(s.all))
}

// isShare reports whether an argument is used by share. Records that lack its fields lower the share, which a note must
// report.
func (q *Query) isShare(argument int) bool {
	return slices.ContainsFunc(q.funcs, func(f function) bool { return f.name == "share" && f.argument == argument })
}
