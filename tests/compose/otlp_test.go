//go:build integration && linux

package compose

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// With OTLP_LISTEN another service of the project logs through the collector, for an app that APPS does not name.
func TestOTLPInput(t *testing.T) {
	long.Only(t) // it builds images
	commands := needCompose(t)
	buildStubImages(t)
	dir := buildContext(t)
	for version, command := range commands {
		t.Run(version, func(t *testing.T) {
			p := &project{
				t: t, name: fmt.Sprintf("lbtest%08x", rand.Uint32()), dir: dir, compose: command,
				env: []string{
					fmt.Sprintf("NATS_PORT=%d", freeport.Get(t)), fmt.Sprintf("METRICS_PORT=%d", freeport.Get(t)),
					"OTLP_LISTEN=0.0.0.0:4318", "LOGBRAID_DELIVERY=" + *delivery, oldBuilder, "COMPOSE_DOCKER_CLI_BUILD=0",
				},
			}
			t.Cleanup(p.remove)
			p.do("up", "--detach", "--build", "collector")
			p.awaitHealthy("collector", 1)
			write := listing.Read(t, "../../docs/guides/opentelemetry.md").With("> otlp.env").Text
			variables := strings.Fields(p.shell(write + `. ./otlp.env; echo "$OTEL_EXPORTER_OTLP_LOGS_ENDPOINT" "${OTEL_EXPORTER_OTLP_LOGS_HEADERS#*%20}"`))
			if len(variables) != 2 {
				t.Fatalf("otlp.env has %q", variables)
			}
			endpoint, token := variables[0], variables[1]
			const request = `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"sent as OTLP"}}]}]}]}`
			p.do("exec", "-T", "nats", "wget", "-qO-", "--header", "Authorization: Bearer "+token, "--header", "Content-Type: application/json",
				"--post-data", request, endpoint)
			harness.Until(t, "the record", func() bool { return strings.Contains(p.containerLogs("collector"), "sent as OTLP") })
		})
	}
}
