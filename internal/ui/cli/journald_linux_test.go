package cli

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestPriorityPrefixesOnlyUnderJournald(t *testing.T) {
	const printed = `<4>time=2026-11-22T02:14:36Z level=WARN msg=slow
time=2026-11-22T02:14:36Z level=INFO msg="level=ERROR"
<4>logbraid: warning: cannot reach NATS
logbraid: 3 records sent
<3>logbraid: error: cannot write the log
logbraid: info: connected
<3>2026-11-22T02:14:36.490773Z ERROR logbraid[c] failed
<3>    its stack
2026-11-22T02:14:36.490773Z INFO  logbraid[c] fine
<2>{"time":"2026-11-22T02:14:36Z","level":"fatal","msg":"killed"}
`
	const all = printed + "<3>tool: two\n<3>lines\n"
	plain := func(text string) string { return regexp.MustCompile(`<\d>`).ReplaceAllString(text, "") }
	for inodeOffset, want := range []string{all, plain(all)} {
		stderr, err := os.CreateTemp(t.TempDir(), "")
		testutil.Must(t, err)
		defer stderr.Close()
		var st syscall.Stat_t
		testutil.Must(t, syscall.Stat(stderr.Name(), &st))
		t.Setenv("JOURNAL_STREAM", fmt.Sprintf("%d:%d", st.Dev, st.Ino+uint64(inodeOffset)))
		root := &cobra.Command{Use: "tool", RunE: func(c *cobra.Command, _ []string) error {
			c.PrintErr(plain(printed))
			return errors.New("two\nlines")
		}}
		root.SetErr(stderr)
		Run(t.Context(), root, []string{})
		if got, _ := os.ReadFile(stderr.Name()); string(got) != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	}
}
