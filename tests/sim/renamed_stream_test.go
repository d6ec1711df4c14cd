package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestCollectorWithRenamedStreamWarnsOfDefaultStream(t *testing.T) {
	silent := obviousStream()
	silent.NoAck = true
	for name, tt := range map[string]struct {
		stream   jetstream.StreamConfig
		warnings int
	}{
		"a collector's":  {collectorStream(), 1},
		"a user's":       {obviousStream(), 1},
		"no_ack":         {silent, 0},
		"other subjects": {jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"orders"}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			simulateSharedServer(t, func(s *sharedServer) {
				s.start("direct", func(c *collector.Config) { c.Stream.Name = "OTHER" })
				time.Sleep(20 * time.Second)
				s.create(tt.stream)
				s.runJob(func(c *publisher.Config) { c.Stream = "OTHER" })
				s.expectBypassErrors(time.Minute, 0)
				diagnostics := testutil.ReadFile(s, s.diagnostics.Name())
				if got := strings.Count(diagnostics, "another stream acknowledges"); got != tt.warnings {
					s.Errorf("got %d warnings, want %d:\n%s", got, tt.warnings, diagnostics)
				}
				s.expectCompleteLog(20)
			})
		})
	}
}
