//go:build integration && unix

package servers

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// program returns the nats-server of a version such as "2.9", which TEST_NATS_2_9 names.
func program(t *testing.T, version string) string {
	t.Helper()
	variable := "TEST_NATS_" + strings.ReplaceAll(version, ".", "_")
	path := os.Getenv(variable)
	if path == "" {
		t.Skipf("%s names no nats-server %s", variable, version)
	}
	return path
}

func serveVersion(t *testing.T, version string) (url string) {
	t.Helper()
	port := fmt.Sprint(freeport.Get(t))
	p := harness.Start(t, harness.Command{Args: []string{program(t, version), "-a", "127.0.0.1", "-p", port, "-js", "-sd", t.TempDir()}})
	harness.Until(t, "the server", func() bool { return strings.Contains(p.Stderr(), "Server is ready") })
	if !strings.Contains(p.Stderr(), " "+version+".") {
		t.Fatalf("not version %s:\n%s", version, p.Stderr())
	}
	return "nats://127.0.0.1:" + port
}

func TestOlderNATSServerVersions(t *testing.T) {
	runConcurrently(t, map[string]func(*testing.T){
		"2.10 direct": func(t *testing.T) { newTestCollector(t, serveVersion(t, "2.10"), "direct").checkEndToEnd() },
		"2.10 stream": func(t *testing.T) { newTestCollector(t, serveVersion(t, "2.10"), "stream").checkEndToEnd() },
		"2.9": func(t *testing.T) {
			s := newTestCollector(t, serveVersion(t, "2.9"), "stream")
			s.expectStartFails("2.10 or later")
			noStream(t, s.NATS.URL)
			s.Delivery = "direct"
			s.checkEndToEnd()
		},
		"2.9 with the stream that an earlier release left": func(t *testing.T) {
			s := newTestCollector(t, serveVersion(t, "2.9"), "direct")
			_, err := jetStream(t, s.NATS.URL).CreateStream(timeoutContext(t), jetstream.StreamConfig{
				Name: "LOGS", Subjects: []string{"logs.>"}, Discard: jetstream.DiscardNew, Description: "log records on their way to the collector",
			})
			testutil.Must(t, err)
			s.log(100)
			s.start().log(100)
			s.expectRows(200)
			s.stop()
			s.start().log(100)
			s.expectRows(300)
		},
	})
}

// nats.conf says which lines older servers do not know.
func TestShippedConfigurationOnOlderServers(t *testing.T) {
	t.Parallel()
	for version, unknown := range map[string]string{"2.10": "no_fast_producer_stall", "2.9": "no_fast_producer_stall|sync_interval"} {
		t.Run(version, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "nats.conf")
			config := regexp.MustCompile(`(?m)^ *(`+unknown+`):.*`).ReplaceAllString(text("../../deploy/nats/nats.conf"), "")
			testutil.WriteFile(t, file, config)
			harness.Start(t, harness.Command{Args: []string{program(t, version), "-t", "-c", file}, Env: serverEnv(t)}).WaitOK()
		})
	}
}
