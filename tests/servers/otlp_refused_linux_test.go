//go:build integration

package servers

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An input is a logbraid command that receives OTLP.
type input struct {
	*harness.Process
	t            *testing.T
	dir, address string
}

func startInput(t *testing.T, command string, args ...string) *input {
	in := &input{t: t, dir: t.TempDir(), address: loopback(t)}
	in.Process = harness.Start(t, harness.Command{Env: []string{"LOGBRAID_OTLP_TOKEN=" + token, "GOGC=100"}, Args: append([]string{
		harness.Program(t, "logbraid"), command, "--dir", in.dir, "--otlp-listen", in.address,
	}, args...)})
	harness.Until(t, "the input to answer", func() bool { return post(in.address, testutil.Gzip([]byte{})) })
	return in
}

// status posts a gzipped body.
func (in *input) status(path, token, kind string, body []byte) int {
	r, _ := http.NewRequest(http.MethodPost, "http://"+in.address+path, bytes.NewReader(body))
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/" + kind}, "Content-Encoding": {"gzip"}}
	r.Close = true
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		in.t.Error(err)
		return 0
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return response.StatusCode
}

// logbraid runs a command, and returns its output and exit code.
func (in *input) logbraid(args ...string) (string, int) {
	cmd := exec.Command(harness.Program(in.t, "logbraid"), args...)
	out, _ := cmd.CombinedOutput()
	return string(out), cmd.ProcessState.ExitCode()
}

func jsonRequest(records string) []byte {
	return testutil.Gzip([]byte(`{"resourceLogs":[{"scopeLogs":[{"logRecords":[` + records + `]}]}]}`))
}

func TestRefusedOTLPRequestAffectsVerdict(t *testing.T) {
	// Not "run": its command would outlive the kill below, and hold the output pipes.
	in := startInput(t, "collect", "--nats-url", harness.StartServer(t, harness.ServerSpec{}).URL)
	got := fmt.Sprint(
		in.status("/v1/logs", token, "json", jsonRequest(`{"body":{"stringValue":"good"}},{"traceId":"x"}`)),
		in.status("/v1/logs", "wrong", "json", jsonRequest(`{`)),
		in.status("/v1/traces", token, "json", jsonRequest(`{}`)),
		in.status("/v1/logs", token, "grpc", nil),
		in.status("/v1/logs", token, "json", jsonRequest(`{`)),
		in.status("/v1/logs", token, "x-protobuf", testutil.Gzip([]byte{0x0a, 0x7f})),
	)
	if got != "200 401 404 415 400 400" {
		t.Errorf("statuses %s", got)
	}
	in.Kill() // the answer came after the commit
	if out, code := in.logbraid("verify", in.dir); code != 3 || !strings.Contains(out, "incomplete: 2 requests refused") {
		t.Errorf("verify exits with %d: %s", code, out)
	}
	if out, _ := in.logbraid("logs", "--dir", in.dir, "--level", "error"); strings.Count(out, "request refused") != 2 || !strings.Contains(out, "not protobuf") {
		t.Errorf("errors in the log: %s", out)
	}
	if out, _ := in.logbraid("logs", "--dir", in.dir, "--grep", "otlp.error"); strings.Count(out, "traceId: not hexadecimal") != 1 {
		t.Errorf("marked records: %s", out)
	}
	in.logbraid("verify", "--accept", "the sender is fixed", in.dir)
	if out, code := in.logbraid("verify", in.dir); code != 0 {
		t.Errorf("verify exits with %d after --accept: %s", code, out)
	}
}

// Sixteen senders at once send the costliest requests on either side of the limits. No GOMEMLIMIT helps.
func TestOTLPInputMemoryStaysBelow512MiB(t *testing.T) {
	long.Full(t)
	const full = 32<<20 - 1000
	field := func(number protowire.Number, content []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), content)
	}
	fill := func(part []byte) []byte { return bytes.Repeat(part, full/len(part)) }
	request := func(records []byte) []byte { return testutil.Gzip(field(1, field(2, records))) }
	record := func(value []byte) []byte { return field(2, field(5, value)) }
	in := startInput(t, "run", "--", "cat")
	for _, c := range []struct {
		name, kind string
		body       []byte
		status     int
	}{
		{"1 GiB of zeros", "x-protobuf", bytes.Repeat(testutil.Gzip(make([]byte, 16<<20)), 64), 413},
		{"empty records", "x-protobuf", request(fill(field(2, nil))), 413},
		{"empty records in JSON", "json", jsonRequest(string(fill([]byte("{},"))) + "{}"), 413},
		{"tiny resources", "x-protobuf", testutil.Gzip(fill(field(1, field(2, field(2, nil))))), 413},
		{"numbers for records", "json", jsonRequest(string(fill([]byte("1,"))) + "1"), 400},
		{"open brackets", "json", jsonRequest(string(fill([]byte("[")))), 400},
		{"one record of escapes", "x-protobuf", request(record(field(1, fill([]byte{1})))), 200},
		{"one array of nulls", "x-protobuf", request(record(field(5, fill(field(1, nil))))), 200},
		{"2 MiB of escapes", "x-protobuf", request(record(field(1, bytes.Repeat([]byte{1}, 2<<20)))), 200},
		{"records of 40 kB in JSON", "json", jsonRequest(string(fill([]byte(`{"body":{"stringValue":"`+strings.Repeat("x", 40_000)+`"}},`))) + "{}"), 200},
	} {
		begin := time.Now()
		if got := in.status("/v1/logs", token, c.kind, c.body); got != c.status {
			t.Errorf("%s: status %d, want %d", c.name, got, c.status)
		}
		alone := time.Since(begin)
		var senders sync.WaitGroup
		for range 16 {
			senders.Go(func() {
				for range 2 {
					if got := in.status("/v1/logs", token, c.kind, c.body); got != c.status && got != http.StatusServiceUnavailable {
						t.Errorf("%s, among others: status %d, want %d or 503", c.name, got, c.status)
					}
				}
			})
		}
		senders.Wait()
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", in.Pid()))
		peak, _ := strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1]))
		t.Logf("%s: %d after %v; peak so far %d MiB", c.name, c.status, alone.Round(time.Millisecond), peak>>10)
		if peak >= 512<<10 {
			t.Errorf("%s: %d MiB", c.name, peak>>10)
		}
	}
}
