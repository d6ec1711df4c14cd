//go:build integration && linux

package deploy

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Docker may set http_proxy in every container. The health check must ask the server all the same.
func TestNATSHealthCheckIgnoresProxy(t *testing.T) {
	need(t, "busybox")
	serve := func(status int) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(server.Close)
		return server.URL
	}
	healthy, unhealthy := serve(http.StatusOK), serve(http.StatusServiceUnavailable)
	check := regexp.MustCompile(`\["wget".*\]`).FindString(testutil.ReadFile(t, "../../Dockerfile"))
	passes := func(server, proxy string) bool {
		var args []string
		testutil.Must(t, json.Unmarshal([]byte(strings.Replace(check, "http://127.0.0.1:8222", server, 1)), &args))
		cmd := exec.Command("busybox", args...)
		cmd.Env = []string{"http_proxy=" + proxy}
		return cmd.Run() == nil
	}
	if !passes(healthy, unhealthy) {
		t.Error("a healthy server fails the check behind a proxy")
	}
	if passes(unhealthy, healthy) {
		t.Error("an unhealthy server passes the check behind a proxy")
	}
}
