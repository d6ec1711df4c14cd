//go:build integration

package servers

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/handler/export"
	exporter "github.com/logbraid/logbraid/internal/handler/otlp"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const token = "a-token-for-the-tests"

func loopback(t testing.TB) string { return fmt.Sprint("127.0.0.1:", freeport.Get(t)) }

// The guide's agent sends a file and syslog, while our collector is killed and its disk fills up. The agent keeps what is
// not answered with success, and never sends the rest again.
func TestOTLPInputFromAgentSurvivesFaults(t *testing.T) {
	long.Only(t)
	otelcol := tool(t, "otelcol")
	if err := harness.CanMount(); err != nil {
		t.Skip(err)
	}
	agent := listing.Read(t, "../../docs/guides/opentelemetry.md").With("file_log/docker").Text
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		disk, home, input, syslog := harness.MountTmpfs(t, 128<<20), t.TempDir(), loopback(t), loopback(t)
		config := strings.NewReplacer("/var/log/app", home, "/var/lib/docker/containers", home, "/var/lib/otelcol", home+"/state", "127.0.0.1:5514", syslog,
			"127.0.0.1:4318", input, "max_elapsed_time: 0", "max_elapsed_time: 0, initial_interval: 100ms", "service:", "service:\n  telemetry: {metrics: {level: none}}",
		).Replace(agent)
		testutil.Must(t, os.Mkdir(home+"/c1", 0o700))
		env, log := []string{"LOGBRAID_OTLP_TOKEN=" + token}, disk.Dir+"/logs/app.jsonl"
		server := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir()})
		collector := harness.Start(t, harness.Command{Env: env, Args: []string{
			harness.Program(t, "logbraid"), "collect", "--nats-url", server.URL, "--delivery", delivery, "--dir", disk.Dir + "/logs", "--otlp-listen", input,
		}})
		harness.Start(t, harness.Command{Name: "otelcol", Env: env, Args: []string{otelcol, "--config", testutil.WriteFile(t, home+"/config.yaml", config)}})
		waitForPort(t, syslog)
		conn, err := net.Dial("tcp", syslog)
		testutil.Must(t, err)
		defer conn.Close()
		file, _ := os.Create(home + "/app.log")
		defer file.Close()
		rows := 0
		write := func() {
			for range 500 {
				rows++
				fmt.Fprintf(file, "2026-11-22T10:00:00Z WARN from a file: row %d.\n", rows)
				fmt.Fprintf(conn, "<11>1 2026-11-22T10:00:00Z node1 cron 7 - - from syslog: row %d.\n", rows)
			}
		}
		size := func() int64 {
			if info, err := os.Stat(log); err == nil {
				return info.Size()
			}
			return 0
		}
		for range 20 {
			before := size()
			write()
			harness.Until(t, "records to arrive", func() bool { return size() > before+2000 })
			collector.Kill()
			collector.Relaunch()
		}
		waitForPort(t, input)
		harness.Until(t, "the collector to stall", func() bool {
			_ = exec.Command("sh", "-c", `cat /dev/zero >>"$0/filler"`, disk.Dir).Run()
			if rows < 15_000 {
				write()
			}
			return exec.Command(harness.Program(t, "logbraid"), "healthcheck", "--dir", disk.Dir+"/logs").Run() != nil
		})
		write()
		testutil.Must(t, os.Remove(disk.Dir+"/filler"))
		// Only containers that run now are followed from their end, so this is written until it arrives.
		docker, _ := os.Create(home + "/c1/c1-json.log")
		defer docker.Close()
		var lines int
		harness.Until(t, "every row of both", func() bool {
			fmt.Fprintln(docker, `{"log":"ERROR from a container\n","stream":"stderr","time":"2026-11-22T10:00:00.000000001Z"}`)
			time.Sleep(time.Second) // reading the log is costly
			text, _ := os.ReadFile(log)
			found, seen := regexp.MustCompile(`"level":"(warn|error)","logger":"[^"]*","msg":"[^"]*?row (\d+)\."`).FindAllSubmatch(text, -1), map[string]bool{}
			for _, m := range found {
				seen[string(m[1])+string(m[2])] = true
			}
			lines = len(found)
			return len(seen) == 2*rows && regexp.MustCompile(`"level":"error","logger":"[^"]*","msg":"ERROR from a container"`).Match(text)
		})
		t.Logf("all %d rows arrived, in %d lines", 2*rows, lines)
	})
}

// BenchmarkInput sends the same requests to us and to the OpenTelemetry Collector, which writes them to a file. Ours includes its
// NATS server. The peer is otelcol in PATH, built with only the OTLP receiver and the file exporter. Run it with -benchtime 1x.
func BenchmarkInput(b *testing.B) {
	otelcol, err := exec.LookPath("otelcol")
	if err != nil {
		b.Skip("needs otelcol, with the file exporter")
	}
	const requests, batch = 1000, 512
	body := requestOf(b, batch)
	var cpu, memory [2]float64
	for b.Loop() {
		for i, command := range []func(dir, address string) []string{
			func(dir, address string) []string {
				return []string{harness.Program(b, "logbraid"), "run", "--dir", dir, "--handler", "json://" + dir + "/out", "--otlp-listen", address, "--", "sleep", "1000"}
			},
			func(dir, address string) []string {
				config := fmt.Sprintf("{receivers: {otlp: {protocols: {http: {endpoint: %q}}}}, exporters: {file: {path: %q}}, "+
					"service: {telemetry: {metrics: {level: none}}, pipelines: {logs: {receivers: [otlp], exporters: [file]}}}}", address, dir+"/out")
				_ = os.WriteFile(dir+"/config.yaml", []byte(config), 0o600)
				return []string{otelcol, "--config", dir + "/config.yaml"}
			},
		} {
			dir, address := b.TempDir(), loopback(b)
			p := harness.Start(b, harness.Command{Args: command(dir, address), Env: []string{"LOGBRAID_OTLP_TOKEN=" + token, "GOGC=100"}})
			harness.Until(b, "the first answer", func() bool { return post(address, body) })
			for range requests - 1 {
				if !post(address, body) {
					b.Fatal("a request was refused")
				}
			}
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Pid()))
			peak, _ := strconv.ParseFloat(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1]), 64)
			before := childrenCPU()
			p.Signal(syscall.SIGTERM)
			p.Wait()
			cpu[i], memory[i] = cpu[i]+childrenCPU()-before, max(memory[i], peak/1000)
			if out, _ := os.ReadFile(filepath.Join(dir, "out")); bytes.Count(out, []byte("request served")) != requests*batch {
				b.Fatalf("%d records of %d", bytes.Count(out, []byte("request served")), requests*batch)
			}
		}
	}
	b.ReportMetric(cpu[0]/cpu[1], "cpu-ratio")
	b.ReportMetric(cpu[0]/float64(b.N), "our-cpu-s")
	b.ReportMetric(memory[0], "our-MB")
	b.ReportMetric(memory[1], "their-MB")
}

// childrenCPU is the seconds of all children that have ended.
func childrenCPU() float64 {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &u)
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}

// requestOf returns gzipped protobuf: records with six attributes and a trace.
func requestOf(b *testing.B, records int) (body []byte) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { body, _ = io.ReadAll(r.Body) }))
	defer server.Close()
	var lines [][]byte
	for i := range records {
		lines = append(lines, fmt.Appendf(nil, `{"time":"2026-11-21T10:00:00.%09dZ","level":"info","logger":"http","msg":"request served","route":"/api/orders/%d","method":"GET",`+
			`"status":200,"ms":%d.25,"user":"u%d","trace_id":"%032x","app":"shop","worker":"i1","run":"4fK9xQ2LmP","seq":%d}`, i*1777, i*31, i%90, i%50, i*i*7919+1, i+1))
	}
	sink := exporter.NewSink(export.Endpoint{URL: server.URL})
	defer sink.Close()
	if _, err := sink.Send(b.Context(), lines); err != nil {
		b.Fatal(err)
	}
	return body
}

func post(address string, body []byte) bool {
	r, _ := http.NewRequest(http.MethodPost, "http://"+address+"/v1/logs", bytes.NewReader(body))
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/x-protobuf"}, "Content-Encoding": {"gzip"}}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return response.StatusCode == http.StatusOK
}
