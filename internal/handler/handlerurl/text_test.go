package handlerurl

import (
	"strings"
	"testing"
)

func TestLayoutIsChecked(t *testing.T) {
	for url, want := range map[string]string{
		"file://a.log?layout={message}":             "layout: {message} is not one of",
		"console://?layout=+{msg}":                  "layout: begins with a space",
		"json://a.jsonl?layout={msg}":               "only to text",
		"console://?layout={msg}&format=json":       "only to text",
		"file://a.log?format=own&layout={msg}":      "only to text",
		"file://a.log?format=text&layout=msg={msg}": "",
	} {
		_, err := Parse(url)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", url, err, want)
		}
	}
}
