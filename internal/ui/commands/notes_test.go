//go:build unix

package commands

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestEachCommandReportsTypeMismatchOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testutil.WriteFile(t, dir+"/shop.log", strings.Repeat("time=2020-03-10T10:00:00Z level=error msg=failed code=503\n", 3))
	const note = `"code" is not text`
	for _, command := range []string{"logs", "logs --limit 1", "logs --tail 1", "query", "fields", "errors"} {
		for _, expression := range []string{"code!=5xx", "code=5xx or failed"} {
			code, stdout, stderr := runProgram(t, dir, nil, append(strings.Fields(command), "shop.log", "--filter", expression)...)
			if code != 0 || strings.Contains(stdout, note) || strings.Count(stderr, note) != 1 {
				t.Errorf("%s --filter %q: exit code %d\n%s%s", command, expression, code, stdout, stderr)
			}
		}
	}
}
