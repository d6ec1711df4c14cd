//go:build integration && unix

package servers

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// job runs a master in dir, and returns the final numbers of its exports.
func job(t *testing.T, dir string, work func(*slog.Logger), exports ...string) []collector.HandlerStats {
	t.Helper()
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, App: "etl", Handlers: append([]string{"json://" + dir + "/app.jsonl"}, exports...)})
	testutil.Must(t, err)
	p, err := m.Publisher("w1")
	testutil.Must(t, err)
	work(slog.New(p.SlogHandler()))
	testutil.Must(t, m.Close(t.Context()))
	return m.Collector().Stats().Handlers[1:]
}

// rows logs records that do not compress.
func rows(n int) func(*slog.Logger) {
	return func(log *slog.Logger) {
		noise := make([]byte, 402)
		for range n {
			rand.Read(noise)
			log.Info("row", "noise", base64.StdEncoding.EncodeToString(noise))
		}
	}
}

func tool(t *testing.T, name string) string {
	t.Helper()
	for _, name := range []string{name, "/usr/sbin/" + name} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skipf("needs %s in the PATH", name)
	return ""
}

func waitForPort(t *testing.T, address string) {
	t.Helper()
	harness.Until(t, "a server on "+address, func() bool {
		c, err := net.Dial("tcp", address)
		return err == nil && c.Close() == nil
	})
}

// nginx with TLS from a private authority, a sign-in page, and its default limit of 1 MiB. Each mistake in the handler keeps the
// records; when it is right, all arrive.
func TestOTLPExportThroughNginx(t *testing.T) {
	long.Costly(t)
	if runtime.GOOS != "linux" {
		t.Skip("needs SSL_CERT_FILE, as on Linux")
	}
	t.Parallel()
	nginx, v, home, dir := tool(t, "nginx"), startVictoria(t), t.TempDir(), t.TempDir()
	address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
	ca := authority.New(t, "private")
	cert, key := ca.Issue(t, "127.0.0.1")
	caFile := testutil.WriteFile(t, home+"/ca.pem", ca.PEM)
	conf := testutil.WriteFile(t, filepath.Join(home, "nginx.conf"), fmt.Sprintf(`daemon off; master_process off; pid pid; events {}
		http {
			access_log off; client_body_temp_path b; proxy_temp_path p; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
			server {
				listen %s ssl; ssl_certificate %s; ssl_certificate_key %s;
				location = /login { return 200 "sign in"; }
				location / { if ($http_key != "right") { return 302 /login; } proxy_pass http://%s; }
			}
		}`, address, testutil.WriteFile(t, home+"/cert.pem", cert), testutil.WriteFile(t, home+"/key.pem", key), v.addr))
	harness.Start(t, harness.Command{Name: "nginx", Args: []string{nginx, "-p", home, "-e", "stderr", "-c", conf}})
	waitForPort(t, address)
	waitForPort(t, v.addr)

	const records = 5000
	job(t, dir, rows(records))
	for _, step := range []struct{ scheme, ca, key, failure string }{
		{"otlp", caFile, "right", "plain HTTP request was sent to HTTPS port"},
		{"otlps", "", "right", "unknown authority"},
		{"otlps", caFile, "wrong", "302 Found"},
		{"otlps", caFile, "right", ""},
	} {
		handler := step.scheme + "://" + address + "/insert/opentelemetry/v1/logs?app=etl&header=key:" + step.key
		harness.Start(t, harness.Command{Name: "master", Role: "export", Env: []string{"SSL_CERT_FILE=" + step.ca},
			Spec: exportSpec{dir, handler, step.failure, records}}).WaitOK()
	}
	harness.Until(t, "all records", func() bool { return v.count(`"service.name":etl`) == records })
}

// An exportSpec is a master in a process of its own, since Go reads the certificate store once.
type exportSpec struct {
	Dir, Handler string
	Failure      string // that keeps all records unsent; "": they are sent, after a request that was too large
	Records      uint64
}

func exportMain(r *harness.Role) error {
	var spec exportSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	r.Ready(nil)
	m, err := embedded.Start(context.Background(), embedded.Config{Dir: spec.Dir, Handlers: []string{"json://" + spec.Dir + "/app.jsonl", spec.Handler}})
	if err != nil {
		return err
	}
	// Close waits only five seconds for a receiver, which a busy machine can exceed. The test's guard bounds this wait.
	for range time.Tick(10 * time.Millisecond) {
		if s := m.Collector().Stats().Handlers[1]; s.Records+s.Skipped >= spec.Records || spec.Failure != "" && strings.Contains(s.Failure, spec.Failure) {
			break
		}
	}
	err = m.Close(context.Background())
	s, sent := m.Collector().Stats().Handlers[1], spec.Records
	if spec.Failure != "" {
		sent = 0
	}
	if s.Errors == 0 || !strings.Contains(s.Failure, spec.Failure) || s.Records != sent || (s.Unsent == 0) != (sent > 0) {
		return fmt.Errorf("%+v: %+v", spec, s)
	}
	return err
}

// Any distribution with the otlp receiver and the debug exporter will do.
func TestOpenTelemetryCollector(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	otelcol, home := tool(t, "otelcol"), t.TempDir()
	address, out := fmt.Sprint("127.0.0.1:", freeport.Get(t)), filepath.Join(home, "out")
	conf := testutil.WriteFile(t, filepath.Join(home, "config.yaml"), fmt.Sprintf(`
receivers: {otlp: {protocols: {http: {endpoint: %q, max_request_body_size: 100000}}}}
exporters: {debug: {verbosity: detailed}}
service:
  telemetry: {metrics: {level: none}, logs: {output_paths: [%q], sampling: {enabled: false}}}
  pipelines: {logs: {receivers: [otlp], exporters: [debug]}}
`, address, out))
	harness.Start(t, harness.Command{Name: "otelcol", Args: []string{otelcol, "--config", conf}})
	waitForPort(t, address)
	s := job(t, t.TempDir(), func(log *slog.Logger) {
		rows(500)(log)
		log.Info(strings.Repeat("too large ", 15_000))
		log.Error("boom", "error", os.ErrClosed, "n", -7, "list", []float64{0.5}, "trace_id", strings.Repeat("ab", 16))
	}, "otlp://"+address+"?app=etl")[0]
	if s.Records != 501 || s.Skipped != 1 || s.Unsent != 0 {
		t.Errorf("%+v", s)
	}
	text, err := os.ReadFile(out)
	for part, want := range map[string]int{
		"Body: Str(row)": 500, "SeverityNumber: Error(17)": 1, "exception.message: Str(file already closed)": 1,
		"n: Int(-7)": 1, "list: Slice([0.5])": 1, "Trace ID: " + strings.Repeat("ab", 16): 1,
	} {
		if got := strings.Count(string(text), part); got != want {
			t.Errorf("%s: %d times, want %d (%v)", part, got, want, err)
		}
	}
}

// Each tenant at one address has its own cursor, whichever are added or removed.
func TestOTLPExportKeepsCursorPerTenant(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	dir := t.TempDir()
	for _, step := range [][2]string{{"a", "1"}, {"b a", "2 1"}, {"b", "1"}, {"a b", "2 1"}} {
		var urls, got []string
		for tenant := range strings.FieldsSeq(step[0]) {
			urls = append(urls, "otlp://"+server.Listener.Addr().String()+"?app=etl&header=X-Scope-OrgID:"+tenant)
		}
		stats := job(t, dir, rows(1), urls...)
		for _, s := range stats {
			got = append(got, fmt.Sprint(s.Records))
		}
		if strings.Join(got, " ") != step[1] || len(stats) == 2 && stats[0].Name == stats[1].Name {
			t.Errorf("tenants %s: %+v, want %s records", step[0], stats, step[1])
		}
	}
}

// logrotate's names are no generations: each record is exported once, and no file counts as deleted.
func TestOTLPExportSurvivesLogrotate(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	dir, url := t.TempDir(), "otlp://"+server.Listener.Addr().String()+"?app=etl"
	for i, want := range []uint64{10, 10, 0, 20} {
		if want == 0 { // a job without the export leaves a backlog
			job(t, dir, rows(10))
		} else if s := job(t, dir, rows(10), url)[0]; s.Records != want || s.Missed != 0 {
			t.Errorf("job %d: %+v, want %d records", i+1, s, want)
		}
		testutil.Must(t, os.Rename(dir+"/app.jsonl", fmt.Sprint(dir, "/app.jsonl.", 1798191350+3600*i)))
	}
}
