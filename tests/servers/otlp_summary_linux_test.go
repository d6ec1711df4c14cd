//go:build integration

package servers

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

func TestRunSummaryCountsItsOwnOTLPRecords(t *testing.T) {
	needs.Program(t, "curl")
	const script = `echo printed; curl -sf -o /dev/null --noproxy '*' "$OTEL_EXPORTER_OTLP_LOGS_ENDPOINT" \
		-H "Authorization: Bearer ${OTEL_EXPORTER_OTLP_LOGS_HEADERS#*%20}" -H 'Content-Type: application/json' \
		-d '{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"severityNumber":9},{"severityNumber":17}]}]}]}'`
	dir := t.TempDir()
	for _, delivery := range []string{"direct", "stream", "stream"} {
		job := harness.Start(t, harness.Command{Args: []string{
			harness.Program(t, "logbraid"), "run", "--dir", dir, "--delivery", delivery, "--otlp-listen", "0", "--", "sh", "-c", script,
		}})
		job.WaitOK()
		if want := "logbraid: 3 records in " + dir + ", 1 of them an error"; !strings.Contains(job.Stderr(), want) {
			t.Errorf("%s: got %q, want %q", delivery, job.Stderr(), want)
		}
	}
}

func TestRunSummaryLeavesOutOTLPRecordsOfAnotherJob(t *testing.T) {
	in := startInput(t, "run", "--", "tail", "-f", "/dev/null")
	if status := in.status("/v1/logs", token, "json", jsonRequest(`{"severityNumber":9}`)); status != 200 {
		t.Fatalf("got status %d, want 200", status)
	}
	if out, _ := in.logbraid("run", "--dir", in.dir, "--", "echo", "printed"); !strings.Contains(out, "logbraid: 1 record in") {
		t.Errorf("got %q, want 1 record", out)
	}
}

func TestRunNotesAnOTLPEndpointThatItLeavesAlone(t *testing.T) {
	address := loopback(t)
	for _, c := range []struct {
		variable, value, listen string
		notes                   int
	}{
		{"OTEL_EXPORTER_OTLP_ENDPOINT", "http://u:s3cret@traces.invalid", address, 1},
		{"OTEL_EXPORTER_OTLP_LOGS_ENDPOINT", "http://logs.invalid/v1/logs", address, 1},
		{"OTEL_EXPORTER_OTLP_ENDPOINT", "http://" + address + "/", address, 0},
		{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://traces.invalid/v1/traces", address, 0},
		{"OTEL_EXPORTER_OTLP_ENDPOINT", "http://traces.invalid", "", 0},
	} {
		job := harness.Start(t, harness.Command{
			Env:  []string{c.variable + "=" + c.value, "LOGBRAID_OTLP_LISTEN=" + c.listen},
			Args: []string{harness.Program(t, "logbraid"), "run", "--dir", t.TempDir(), "--", "printenv", c.variable},
		})
		job.WaitOK()
		if got := strings.TrimSpace(job.Stdout()); got != c.value {
			t.Errorf("%+v: the command got %q", c, got)
		}
		if got := job.Stderr(); strings.Count(got, c.variable+" is set") != c.notes || strings.Contains(got, "s3cret") {
			t.Errorf("%+v: want that many notes and no password, got %q", c, got)
		}
	}
}
