package collector

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestOnlyTheStandardConsoleLineOmitsARepeatedTask(t *testing.T) {
	const death = `{"level":"fatal","logger":"logbraid","msg":"worker killed","trial":41,"contexts":[{"trial":41}]}` + "\n"
	for url, repeats := range map[string]bool{"console://stderr": false, "console://stderr?layout={msg}{fields}": true} {
		h, err := handlerurl.Parse(url)
		testutil.Must(t, err)
		c := newConsole(0, h, new(resolvedConfig), nil)
		got := string(c.render(nil, []byte(death)))
		testutil.Must(t, c.close(testutil.Context(t)))
		if !strings.Contains(got, "trial=41") || strings.Contains(got, "contexts") != repeats {
			t.Errorf("%s: got %q, want the trial, and contexts: %v", url, got, repeats)
		}
	}
}
