//go:build integration

package programs

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

func init() { roles["long lines"] = longLinesRole }

// A long line has more than a pipe holds, so no reader gets it at once.
const longLine = 100_000

// longLinesRole logs 10 long lines and 10 short ones.
func longLinesRole(*harness.Role) error {
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	for range 10 {
		pub.Logger("job").Warn("<" + strings.Repeat("g", longLine) + ">")
		pub.Logger("job").Warn("<g>")
	}
	_ = pub.Close(context.Background()) // it fails in an outage, and a print of the error would take no turn
	return nil
}

// longLinesScript does so in each of three processes. Its arguments are the start method and those of setup_logging.
const longLinesScript = `
import logging, multiprocessing, sys, logbraid
def work(letter):
    for _ in range(10):
        logging.getLogger("job").warning("<%s>", letter * 100_000)
        logging.getLogger("job").warning("<%s>", letter)
if __name__ == "__main__":
    eval("logbraid.setup_logging(%s)" % sys.argv[2])
    children = [multiprocessing.get_context(sys.argv[1]).Process(target=work, args=each) for each in "ab"]
    for each in children: each.start()
    work("c")
    for each in children: each.join()
`

func TestConsoleLinesOfSeveralProcessesStayWhole(t *testing.T) {
	t.Parallel()
	message := regexp.MustCompile(`^[^<]*<(a+|b+|c+|g+)>[^>]*$`)
	outage := fmt.Sprintf("OUTAGE=LOGBRAID_NATS_URL=nats://127.0.0.1:%d LOGBRAID_BUFFER_DIR=none LOGBRAID_CLOSE_TIMEOUT=100ms", freeport.Get(t))
	for _, c := range []struct {
		name, script string // "$@" is a Go worker, which ends when its stdin does
		lines        int
	}{
		{"dir after fork", `"$PYTHON" main.py fork 'dir="logs"'`, 60},
		{"dir after spawn", `"$PYTHON" main.py spawn 'dir="logs"'`, 60},
		{"pool under a wrapper", `logbraid run -q -- "$PYTHON" main.py fork ''`, 60},
		{"pools under two relays", `logbraid run -q -n 2 -- "$PYTHON" main.py fork ''`, 120},
		{"Go workers in an outage beside a pool", `env $OUTAGE "$@" <&3 & env $OUTAGE "$@" <&3 & "$PYTHON" main.py fork ''; wait`, 100},
		{"wrappers' reports beside a pool", `"$PYTHON" main.py fork '' & for n in 1 2 3 4 5 6 7 8; do env $OUTAGE logbraid run -- echo $n; done >/dev/null; wait`, 60},
		{"master beside a pool", `logbraid run -q --handler console://stderr -- "$@" <&3 & "$PYTHON" main.py fork ''; wait`, 80},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", longLinesScript)
			harness.Start(t, harness.Command{
				Role: "long lines", Dir: j.dir, Env: append(j.env, "PYTHON="+j.python("sys"), outage),
				Args: []string{"sh", "-c", "exec 3<&0; (" + c.script + ") 2>&1 | dd bs=200 of=console", "sh"},
			}).WaitOK()
			whole := 0
			for line := range strings.Lines(j.read("console")) {
				if m := message.FindStringSubmatch(line); m != nil && (len(m[1]) == 1 || len(m[1]) == longLine) {
					whole++
				}
			}
			j.equal("whole lines", whole, c.lines)
		})
	}
}
