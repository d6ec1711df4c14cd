//go:build unix

package remote

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// nginxConfig has nginx's defaults, except that send_timeout is 2 seconds instead of 60.
const nginxConfig = `daemon off; master_process off; pid pid; error_log stderr info; events {}
http {
	access_log off; client_body_temp_path b; proxy_temp_path p; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
	server { listen %s; send_timeout 2s; location / { proxy_pass %s; } }
}`

// slowImport takes 200 records a second until a file exists, and then the rest at once. A gap is an error.
const slowImport = `
import logbraid, os, sys, time, warnings
warnings.simplefilter("error", logbraid.MissedRecordsWarning)
count = 0
for batch in logbraid.read_batches(sys.argv[1], size=20):
    for record in batch:
        count += 1
        assert record["seq"] == count, (record["seq"], count)
    if not os.path.exists(sys.argv[2]):
        time.sleep(0.1)
print(count, "records")
`

// startNginx puts nginx in front of a page. awaitCut returns once nginx has closed a slow client's connection.
func startNginx(t *testing.T, pageURL string) (url string, awaitCut func()) {
	home := t.TempDir()
	address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
	config := testutil.WriteFile(t, filepath.Join(home, "nginx.conf"), fmt.Sprintf(nginxConfig, address, pageURL))
	nginx := harness.Start(t, harness.Command{Args: []string{needs.Program(t, "nginx"), "-p", home, "-e", "stderr", "-c", config}})
	harness.Until(t, "nginx", func() bool {
		c, err := net.Dial("tcp", address)
		return err == nil && c.Close() == nil
	})
	return "http://" + address, func() { awaitOutput(t, nginx, "client timed out") }
}

func TestSlowReadersCompleteBehindNginx(t *testing.T) {
	long.Full(t)
	t.Parallel()
	const records = 150_000 // 30 MB when compressed, which is more than the sockets buffer
	var log strings.Builder
	noise := make([]byte, 200)
	for seq := range records {
		rand.Read(noise)
		log.WriteString(line(seq+1, hex.EncodeToString(noise)))
	}
	pageURL := servePage(t, writeLog(t, log.String()))
	logbraid := harness.Program(t, "logbraid")

	t.Run("a pager rests", func(t *testing.T) {
		url, awaitCut := startNginx(t, pageURL)
		var stderr strings.Builder
		cmd := exec.CommandContext(testutil.Context(t), logbraid, "logs", "--json", withToken(url))
		cmd.Stderr = &stderr
		pager := testutil.Value(cmd.StdoutPipe())
		testutil.Must(t, cmd.Start())
		awaitCut()
		got := string(testutil.Value(io.ReadAll(pager)))
		if err := cmd.Wait(); err != nil {
			t.Fatalf("after %d of %d records: %v: %s", strings.Count(got, "\n"), records, err, &stderr)
		}
		if got != log.String() {
			t.Error(firstDifference(got, log.String()))
		}
	})
	t.Run("a steady import", func(t *testing.T) {
		url, awaitCut := startNginx(t, pageURL)
		hurry := filepath.Join(t.TempDir(), "hurry")
		script := harness.Start(t, harness.Command{
			Args: []string{needs.Program(t, "python3"), "-B", "-c", slowImport, url, hurry},
			Env:  []string{tokenEnv, "PYTHONPATH=../../python", "PATH=" + filepath.Dir(logbraid) + ":" + os.Getenv("PATH")},
		})
		awaitCut()
		testutil.WriteFile(t, hurry, "")
		answer{script.Wait(), script.Stdout(), script.Stderr()}.expect(t, 0, fmt.Sprint(records, " records"))
	})
}
