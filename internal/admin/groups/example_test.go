package groups

import (
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestBriefExampleKeepsAnErrorPairInTheMessage(t *testing.T) {
	long := strings.Repeat("x", MaxBriefLen)
	for _, pair := range []string{`error="open \"a\": disk full"`, `error=EOF`, `err=EOF`} {
		set := NewSet(record.Warn)
		set.BriefExamples = true
		msg := `ERRO[0000] save failed   body="no error=here ` + long + `" ` + pair + " url=" + long
		got := set.Add(exitLine(`"error","logger":"stderr","msg":` + strconv.Quote(msg))).RefreshExample()
		if !strings.Contains(got, "save failed") || !strings.Contains(got[:100], pair[:7]) || !strings.Contains(got, pair) {
			t.Errorf("got %q, want the message and %s", got, pair)
		}
	}
}

func TestBriefExampleHasItsErrorOnce(t *testing.T) {
	const twoLines = "disk full\nDETAIL: no inodes"
	for _, c := range []struct{ msg, fields string }{
		{`time="2026-03-10T02:14:07Z" level=error msg="sync failed" error="disk full" table=orders`, `,"table":"orders","error":"disk full"`},
		{"sync failed: " + twoLines, `,"error":` + strconv.Quote(twoLines)},
	} {
		set := NewSet(record.Warn)
		set.BriefExamples = true
		got := set.Add(exitLine(`"error","logger":"stderr","msg":` + strconv.Quote(c.msg) + c.fields)).RefreshExample()
		if !strings.Contains(got, "sync failed") || strings.Count(got, "disk full") != 1 {
			t.Errorf("got %q, want the message, and its error once", got)
		}
	}
}
