package consumer

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Exports of different texts of one path have the same run, and each begins with seq 1.
func TestExportsOfOnePathKeepTheirRecords(t *testing.T) {
	export := func(l fileLog, msg string) {
		l.write("")
		asText := strings.NewReplacer(`"app":"a"`, `"app":"file"`, `"msg":"m"`, `"msg":"`+msg+`"`)
		testutil.AppendFile(t, l.path, asText.Replace(string(storedLines("c0ffee", 1, 2))))
	}
	first, second, both := newFileLog(t), newFileLog(t), newFileLog(t)
	export(first, "web-1")
	export(second, "web-2")
	export(both, "web-1")
	export(both, "web-2")
	for _, cfg := range []Config{{Dirs: []string{first.path, second.path}}, {Dir: both.path}} {
		c := testutil.Value(Start(t.Context(), cfg))
		if got, want := describeNext(t.Context(), c, -1), "c0ffee1 c0ffee2 c0ffee1 c0ffee2"; got != want {
			t.Errorf("%s%s: got %q, want %q", cfg.Dir, cfg.Dirs, got, want)
		}
		testutil.Must(t, c.Close())
	}
}
