package groups

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestPrintedFailuresGroupByName(t *testing.T) {
	for _, format := range []string{
		"Dec 22, 2026 10:31:57 PM app.Store load\nSEVERE: no %s",
		"FAILED tests/test_a.py::test_%s - assert 2 == 3",
		"not ok 1 - finds the %s",
	} {
		groups := NewSet(record.Warn)
		for i, msg := range formatEach(format, "cache", "disk") {
			groups.Add(line(1, uint64(i+1), record.Error, "stdout", msg, nil))
		}
		list, _ := groups.List()
		var texts string
		for _, g := range list {
			texts += g.Messages[0].String() + "\n"
		}
		if len(list) != 2 || !strings.Contains(texts, "cache") || !strings.Contains(texts, "disk") {
			t.Errorf("%q: %d groups:\n%s", format, len(list), texts)
		}
	}
}
