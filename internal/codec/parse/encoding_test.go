package parse

import (
	"strings"
	"testing"
)

func TestNULsBeforeALineAreSkipped(t *testing.T) {
	hole := strings.Repeat("\x00", 70_001)
	for _, size := range []int{1, 4096, 1 << 20} {
		got := parseFile(t, hole+"level=error msg=refused\n"+hole+"a\x00b\n"+hole, testModTime, size)
		if len(got) != 2 || got[0].Msg != "refused" || got[1].Msg != "a\x00b" {
			t.Errorf("in pieces of %d: %.200s", size, formatRecords(got))
		}
	}
}
