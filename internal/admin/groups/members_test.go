package groups

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An alert has the ID of its moment, and may have seen only the end of the log.
func TestIDOfOneMessageFindsItsWiderGroup(t *testing.T) {
	var lines [][]byte
	for i, name := range strings.Fields("ann bob cyd dan eve fay gus hal ida jon") {
		lines = append(lines, line(1, uint64(i+1), record.Error, "shop", "no such user "+name, nil))
	}
	log := testutil.Value(reader.Open(writeLog(t, lines)))
	for _, alerted := range lines {
		s := NewSet(record.Warn)
		s.SoughtID = NewSet(record.Warn).Add(alerted).ID
		for _, l := range lines {
			s.Add(l)
		}
		if g := s.Sought(); len(g) != 1 || g[0].Count != uint64(len(lines)) {
			t.Errorf("%s: got %+v, want the group of all records", alerted, g)
		}
		req, err := NarrowToGroup(t.Context(), log, reader.Request{}, s.SoughtID)
		if err != nil || !req.Filter.CustomMatch(alerted) {
			t.Errorf("%s: got %v, want a request that selects it", alerted, err)
		}
	}
}
