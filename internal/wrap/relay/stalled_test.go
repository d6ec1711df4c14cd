//go:build unix

package relay

import (
	"net"
	"os"
	"os/exec"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestRelayReportsStalledCollector(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // like a suspended master: the kernel accepts connections, but there is no reply
	testutil.Must(t, err)
	t.Cleanup(func() { silent.Close() })
	for name, script := range map[string]string{"exits": "echo line", "leaves a child": "echo line; exec 3<&0; cat <&3 &"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stdin, hold, err := os.Pipe()
			testutil.Must(t, err)
			defer stdin.Close()
			cmd := exec.Command("sh", "-c", script)
			cmd.Stdin = stdin
			cmd.Env = append(os.Environ(), "LOGBRAID_APP=test", "LOGBRAID_NATS_URL=nats://"+silent.Addr().String(),
				"LOGBRAID_BUFFER_DIR="+t.TempDir(), "LOGBRAID_CLOSE_TIMEOUT=50ms")
			r, err := Attach(cmd, Options{})
			testutil.Must(t, err)
			err = cmd.Run()
			r.CloseWriteEnds()
			testutil.Must(t, err)
			result, err := r.Detach(t.Context(), nil)
			if err != nil || !result.Stalled || result.Buffered != 1 {
				t.Errorf("%s: %+v, %v", script, result, err)
			}
			hold.Close()
			for range r.backend.(*subprocessBackend).replies { // until the relay has ended
			}
		})
	}
}
