package output

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestQueueWarningKeepsTheNewestOnce(t *testing.T) {
	r := &Reader{pythonDir: t.TempDir()}
	read := func(name string) []byte { return testutil.Value(os.ReadFile(filepath.Join(r.pythonDir, name))) }
	var lines []string
	for n := 1; n <= maxWarnings+2; n++ {
		text := fmt.Sprint("outage ", n)
		lines = append(lines, text+"\n")
		for range 2 {
			testutil.Must(t, r.QueueWarning(text))
		}
		if got, want := string(read("warnings")), strings.Join(lines[max(0, n-maxWarnings):], ""); got != want {
			t.Fatalf("after %d warnings: got %q, want %q", n, got, want)
		}
		if got := read("generation")[0]; got != byte(n) {
			t.Fatalf("got generation %d, want %d: one for each new text", got, n)
		}
	}
}
