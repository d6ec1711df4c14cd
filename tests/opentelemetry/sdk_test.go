// Package opentelemetry has the real SDK log into the OTLP input. It is a module of its own, so that ours does not require it.
package opentelemetry

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// build puts a program and the logbraid command into bin.
func build(t *testing.T, bin, program string) {
	t.Helper()
	for _, args := range [][]string{{"build", "-o", bin, program}, {"-C", "../..", "build", "-o", bin, "./cmd/logbraid"}} {
		if out, err := exec.Command("go", args...).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
}

func TestWrappedProgramWithTheSDK(t *testing.T) {
	bin := t.TempDir()
	build(t, bin, "./sdk")
	for _, c := range []struct {
		delivery, compression string
		orders, size          int
	}{
		{"direct", "gzip", 2000, 0}, {"stream", "none", 2000, 0},
		{"direct", "", 600, 40_000}, {"stream", "", 600, 40_000}, // the default batch of 512 has 20 MB
	} {
		dir, delivery := t.TempDir(), c.delivery
		job := exec.Command(filepath.Join(bin, "logbraid"), "run", "--strict", "--dir", dir, "--delivery", delivery, "--otlp-listen", "0", "--", filepath.Join(bin, "sdk"),
			"-orders", fmt.Sprint(c.orders), "-size", fmt.Sprint(c.size))
		job.Env = []string{"HOME=" + t.TempDir(), "OTEL_SERVICE_NAME=shop", "OTEL_RESOURCE_ATTRIBUTES=service.instance.id=i1,region=eu", "OTEL_EXPORTER_OTLP_COMPRESSION=" + c.compression}
		if out, err := job.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		text, _ := os.ReadFile(filepath.Join(dir, "app.jsonl"))
		orders, last := 0, ""
		for line := range bytes.Lines(text) {
			var r struct {
				App, Worker, Logger, Msg, Text string
				N                              int
			}
			if err := json.Unmarshal(line, &r); err != nil || r.App != "shop" {
				continue
			}
			if last = string(line); r.Msg == "order placed" {
				if got := fmt.Sprint(r.Worker, " ", r.Logger, " ", r.N, len(r.Text)); got != fmt.Sprint("i1 orders ", orders, c.size) {
					t.Fatalf("%s: in place %d stands %.300s", delivery, orders, line)
				}
				orders++
			}
		}
		if orders != c.orders {
			t.Errorf("%s: %d of %d orders", delivery, orders, c.orders)
		}
		for _, part := range []string{
			`"level":"error"`, `"id":9007199254740993`, `"card":{"valid":false}`, `"error_type":"Declined"`, `"error":"no funds at pg://u:xxxxx@db"`, `"stack":"at pay\nat main"`,
			`"trace_id":"00000000000000000000000000000001"`, `"span_id":"0000000000000002"`, `"region":"eu"`,
		} {
			if !strings.Contains(last, part) {
				t.Errorf("%s: no %s in %s", delivery, part, last)
			}
		}
	}
}
