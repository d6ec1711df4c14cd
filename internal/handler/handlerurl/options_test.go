package handlerurl

import (
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Alerts and jobs that share a directory know a handler only by its redacted URL.
func TestRedactedURLKeepsFiltersAndLayout(t *testing.T) {
	const url = `file://a.log?filter=tenant=acme+and+level>=warn&filter=header="~"+or+url=https%3A//x&layout=level={level}+{msg}`
	s, err := Parse(url)
	testutil.Must(t, err)
	want := []string{"tenant=acme and level>=warn", `header="~" or url=https://x`}
	if s.URL != url || !slices.Equal(s.ExprTexts, want) {
		t.Errorf("got the URL %s and the filters %q, want it unchanged and %q", s.URL, s.ExprTexts, want)
	}
}

func TestFileWithFilterIsNotTheFullLog(t *testing.T) {
	for options, want := range map[string]bool{"filter=a=1": false, "filter=": true, "filter=+": true, "tz=local": true} {
		s, err := Parse("json://a.jsonl?" + options)
		testutil.Must(t, err)
		if got := s.IsFullJSONLogAt(record.Panic); got != want {
			t.Errorf("%s: got %v, want %v", options, got, want)
		}
	}
}

func TestOptionsNeedingRotation(t *testing.T) {
	for url, want := range map[string]string{
		"file://{logger}.log?max_age=30d&compress=gzip&keep=1": "keep compress",
		"file://{logger}.log?max_age=30d":                      "",
		"file://a.log?max_age=30d&dated=true":                  "dated max_age",
		"file://a.log?every=24h&dated=true&keep=1":             "",
		"file://a.log?tz=local&dated=false":                    "",
	} {
		s, err := Parse(url)
		testutil.Must(t, err)
		if got := strings.Join(s.OptionsNeedingRotation(), " "); got != want {
			t.Errorf("%s: got %q, want %q", url, got, want)
		}
	}
}
