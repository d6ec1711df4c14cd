package page

import (
	"strings"
	"testing"
)

func TestNotesOnAComparisonReachThePage(t *testing.T) {
	address := serveHistory(t)
	for search, want := range map[string]string{
		"filter=gain!%3Did":                `"gain" is compared with the text "id"`,
		"filter=gain%3Dx+or+level%3Derror": `"gain" is not text`,
		"since=1h":                         "no record is in the time range",
	} {
		for _, route := range []string{"search", "counts", "summary", "query"} {
			notes := getJSON[struct{ Notes []string }](t, strings.TrimSuffix(address, "/")+"/"+route+"?"+search).Notes
			if len(notes) != 1 || !strings.Contains(notes[0], want) {
				t.Errorf("%s?%s: %q, want %s", route, search, notes, want)
			}
		}
	}
}
