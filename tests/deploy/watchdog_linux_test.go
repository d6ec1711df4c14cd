//go:build integration

package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The shipped storage settings, watchdog and Kubernetes probe, with busybox as in the NATS image. The test restarts the server
// as Docker would; tests/compose does it all in containers.
func TestNATSWatchdogAndProbeOnFullDisk(t *testing.T) {
	long.Costly(t)
	need(t, "busybox")
	if err := harness.CanMount(); err != nil {
		t.Skip(err)
	}
	disk, bin, port := harness.MountTmpfs(t, 64<<20), t.TempDir(), strconv.Itoa(freeport.Get(t))
	run(t, "busybox", "--install", "-s", bin)
	env := []string{"PATH=" + bin, "STORE_DIR=" + disk.Dir, "MONITOR_PORT=" + port}
	shipped := func(file, pattern string, change ...string) string {
		text, _ := os.ReadFile(adaptFile(t, file, change...))
		return regexp.MustCompile(pattern).FindString(string(text))
	}
	server := harness.StartServer(t, harness.ServerSpec{
		Config: `http: "127.0.0.1:` + port + "\"\n" + shipped("nats/nats.conf", `(?s)\njetstream \{.*?\n\}`, "$STORE_DIR", strconv.Quote(disk.Dir)),
	})
	alive := func() bool {
		probe := exec.Command(bin+"/sh", "-c", shipped("kubernetes/nats-values.yaml", `(?s)case \$.*?esac`, "8222", port))
		probe.Env = env
		return probe.Run() == nil
	}
	watch := func() {
		harness.Start(t, harness.Command{Args: []string{bin + "/sh", "../../deploy/nats/watchdog.sh", strconv.Itoa(server.Pid())}, Env: env})
	}
	filler := filepath.Join(disk.Dir, "filler")
	fill := func() { _ = exec.Command("sh", "-c", `cat /dev/zero >>"$0"`, filler).Run() }
	r := harness.ExternalWithServer(server, harness.CollectorSpec{Delivery: "stream"})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 200})
	w.Log(100)
	r.WaitWritten(w)

	watch()
	fill()
	w.Log(2000)
	harness.Until(t, "the failed write", func() bool { fill(); return strings.Contains(server.Stderr(), "no space left") })
	if !alive() || server.Exited() {
		t.Error("the server is restarted although that cannot help yet")
	}
	run(t, "rm", filler)
	if alive() {
		t.Error("the probe asks for no restart")
	}
	server.Wait()
	fill() // it starts with no byte free
	server.Restart()
	run(t, "rm", filler)
	watch()
	w.Log(100)
	harness.Until(t, "all records", func() bool {
		if server.Exited() { // a write has come before the room did
			server.Restart()
			watch()
		}
		return r.Collector.Stats().Written >= 2200
	})
	r.Finish(w)
	if !alive() {
		t.Error("the probe fails for a server that works")
	}
	r.Check()
}
