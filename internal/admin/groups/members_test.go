package groups

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The last job, or the page's time range, may have too few records to show that a second word varies.
func TestIDOfANarrowerGroupFindsItsWiderGroup(t *testing.T) {
	hosts := strings.Fields("ann bob cyd dan eve fay gus hal ida jon")
	upload := func(s *Set, reasons string) (g *Group) {
		for _, host := range hosts {
			for reason := range strings.FieldsSeq(reasons) {
				g = s.Add(line(1, 1, record.Error, "shop", "upload of the report to "+host+" was "+reason, nil))
			}
		}
		return g
	}
	for reason, wantFound := range map[string]bool{"refused": true, "lost": false} {
		s := NewSet(record.Warn)
		s.SoughtID = upload(NewSet(record.Warn), reason).ID
		wider := upload(s, "refused late reset closed denied aborted broken stalled busy")
		if wider.Text != "upload of the report to * was *" {
			t.Fatalf("got the group %q, want one in which both words vary", wider.Text)
		}
		if got := s.Sought(); (len(got) == 1 && got[0] == wider) != wantFound {
			t.Errorf("%s: got %+v, want the wider group: %t", reason, got, wantFound)
		}
	}
}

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
