package otlpin

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestURLPasswordsAreRedactedOnlyInExceptions(t *testing.T) {
	// Every "hidden" must become the mask, and every "kept" must stay.
	const hidden, kept = "dial pg://app:hidden@db/orders", "dial pg://app:kept@db/orders"
	text := func(s string) string { return fmt.Sprintf(`{"stringValue":%q}`, s) }
	object := func(members ...string) string {
		return `{"kvlistValue":{"values":[` + strings.Join(members, ",") + `]}}`
	}
	for name, c := range map[string]struct{ body, attribute string }{
		"exception.message":    {text(hidden), stringAttr("exception.message", hidden)},
		"exception.stacktrace": {text(hidden), stringAttr("exception.stacktrace", hidden)},
		"exception.type alone": {text(hidden), stringAttr("exception.type", "OSError")},
		"err":                  {text(hidden), stringAttr("err", hidden)},
		"Error":                {text(hidden), stringAttr("Error", hidden)},
		"exception":            {text(hidden), stringAttr("exception", hidden)},
		"stacktrace":           {text(hidden), stringAttr("stacktrace", hidden)},
		"stack_trace":          {text(hidden), stringAttr("stack_trace", hidden)},
		"exc_info":             {text(hidden), stringAttr("exc_info", hidden)},
		"two errors":           {text(hidden), stringAttr("error", hidden) + "," + stringAttr("exception.message", "re"+hidden)},
		"an error object":      {text(hidden), `{"key":"err","value":` + object(stringAttr("message", hidden)) + `}`},
		"a map as body":        {object(stringAttr("msg", hidden), stringAttr("stack", hidden)), stringAttr("dsn", kept)},
		"a Java trace as body": {text("java.io.IOException: " + hidden + "\n\tat a.B.c(B.java:1)"), stringAttr("dsn", kept)},
		"a PHP trace as body":  {text("Uncaught " + hidden + "\nStack trace:\n#0 {main}"), stringAttr("dsn", kept)},
		"no exception":         {text(kept + "\n \n  second line"), stringAttr("dsn", kept)},
		"an error flag":        {text(kept), `{"key":"error","value":{"boolValue":false}}`},
	} {
		for _, severity := range []int{0, 17} {
			record := fmt.Sprintf(`{"severityNumber":%d,"body":%s,"attributes":[%s]}`, severity, c.body, c.attribute)
			sent := request(stringAttr("db.url", kept), "", record)
			body, err := fromJSON([]byte(sent))
			testutil.Must(t, err)
			messages, err := convertAll(body, 1<<20)
			testutil.Must(t, err)
			stored := fmt.Sprint(storedRecords(t, messages))
			for before, after := range map[string]string{":hidden@": ":xxxxx@", ":kept@": ":kept@"} {
				if got, want := strings.Count(stored, after), strings.Count(sent, before); got != want {
					t.Errorf("%s, severity %d: got %s %d times, want %d: %s", name, severity, after, got, want, stored)
				}
			}
		}
	}
}
