package sim

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Each test provokes a refusal, follows its advice, and counts the log and the user's stream.

const (
	ownStreamSteps = "docs/reference/nats.md#a-stream-of-your-own"
	markAdvice     = "give it the metadata made-by=logbraid"
	mayHoldRecords = "may hold records that the log lacks"
)

func keepForADay(c *collector.Config) { c.Stream.Keep = "24h" }

func sourceFrom(name string) []*jetstream.StreamSource {
	return []*jetstream.StreamSource{{Name: name}}
}

// stepsToMoveStream returns the steps of "Your stream is named LOGS" in docs/reference/nats.md.
func (s *sharedServer) stepsToMoveStream() []func() {
	return []func(){
		func() {
			s.create(jetstream.StreamConfig{Name: "ANALYTICS", Sources: sourceFrom("LOGS")})
			s.awaitSource("ANALYTICS")
		},
		func() {
			s.edit("LOGS", func(c *jetstream.StreamConfig) {
				c.Discard = jetstream.DiscardNew
				c.MaxAge = 0
				markForLogbraid(c)
			})
		},
		func() { s.start("stream", keepForADay) },
		func() {
			s.stopCollector()
			s.edit("LOGS", func(c *jetstream.StreamConfig) {
				c.Subjects = []string{"_closed.LOGS"}
				c.NoAck = true
			})
		},
		func() {
			s.awaitSource("ANALYTICS")
			s.edit("ANALYTICS", takeSubjectsWithoutAck)
		},
		func() { s.start("direct") },
	}
}

func takeSubjectsWithoutAck(c *jetstream.StreamConfig) {
	c.Sources = nil
	c.Subjects = append(c.Subjects, "logs.>")
	c.NoAck = true
}

func followSteps(steps []func()) {
	for _, step := range steps {
		step()
	}
}

// expectBothComplete runs one more job, and expects all rows in the log and in the user's stream.
func (s *sharedServer) expectBothComplete() {
	s.Helper()
	s.runJob()
	rows := 0
	for _, k := range s.workers {
		rows += k.logged
	}
	s.expectCompleteLog(rows)
	s.expectStored("ANALYTICS", "row", rows)
}

func TestAdviceToMoveStreamWhileWorkersRun(t *testing.T) {
	expiring := obviousStream()
	expiring.MaxAge = time.Hour
	for name, c := range map[string]struct {
		delivery string
		stream   jetstream.StreamConfig
		steps    int
	}{
		"direct":              {"direct", obviousStream(), 6},
		"direct, discard new": {"direct", losslessStream(), 6},
		"stream, discard new": {"stream", losslessStream(), 3},
		"stream, max age":     {"stream", expiring, 3},
	} {
		t.Run(name, func(t *testing.T) {
			simulateSharedServer(t, func(s *sharedServer) {
				s.start("direct")
				s.create(c.stream)
				s.runJob() // in the log and in the stream
				s.stopCollector()
				s.runJob()    // only in the stream
				for range 2 { // a refused start must not count as having read the stream
					s.expectRefusal(collector.Config{Delivery: c.delivery}, mayHoldRecords, ownStreamSteps)
				}
				k := s.newWorker()
				for _, step := range s.stepsToMoveStream()[:c.steps] {
					step()
					k.log(5)
					time.Sleep(5 * time.Second)
				}
				s.close(k)
				s.start(c.delivery)
				s.expectBothComplete()
			})
		})
	}
}

// Without running workers, the collector may close the stream itself.
func TestAdviceToMoveStreamBetweenJobs(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.create(obviousStream())
		s.runJob()
		s.expectRefusal(collector.Config{}, ownStreamSteps)
		followSteps(s.stepsToMoveStream()[:3])
		s.start("direct")
		s.edit("ANALYTICS", takeSubjectsWithoutAck)
		s.expectBothComplete()
	})
}

func TestAdviceToRecreateStream(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.create(jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>", "orders"}, Storage: jetstream.MemoryStorage})
		s.runJob()
		s.storeOrder()
		s.expectRefusal(collector.Config{}, ownStreamSteps)
		steps := s.stepsToMoveStream()
		followSteps(steps[:1])
		s.edit("ANALYTICS", func(c *jetstream.StreamConfig) { c.Sources = nil })
		testutil.Must(s, s.js.DeleteStream(s.Context(), "LOGS"))
		replacement := operatorStream()
		replacement.Sources = []*jetstream.StreamSource{{Name: "ANALYTICS", FilterSubject: "logs.>"}}
		s.create(replacement)
		s.awaitSource("LOGS")
		s.edit("LOGS", func(c *jetstream.StreamConfig) { c.Sources = nil })
		s.start("stream")
		s.start("direct")
		s.edit("ANALYTICS", takeSubjectsWithoutAck)
		s.expectBothComplete()
		s.expectStored("ANALYTICS", "order", 1)
	})
}

func TestAdviceToMoveStreamBeforePartitions(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.mapPartitions()
		s.create(obviousStream())
		s.runJob()
		s.expectRefusal(collector.Config{Partitions: "0-1/2"}, mayHoldRecords, ownStreamSteps)
		followSteps(s.stepsToMoveStream())
		s.start("direct", takeBothPartitions)
		s.expectBothComplete()
	})
}

func (s *sharedServer) mapPartitions() {
	const partitioned = "logs.{{partition(2,1,2)}}.{{wildcard(1)}}.{{wildcard(2)}}"
	testutil.Must(s, s.server.Load().GlobalAccount().AddMapping("logs.*.*", partitioned))
}

func takeBothPartitions(c *collector.Config) { c.Partitions = "0-1/2" }

func TestAdviceToEditStreamMadeForLogbraid(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.create(obviousStream())
		s.runJob()
		s.expectRefusal(collector.Config{Delivery: "stream"}, "purges what it has read, change it", "discard must be new", markAdvice)
		s.edit("LOGS", func(c *jetstream.StreamConfig) { c.Discard = jetstream.DiscardNew })
		s.expectRefusal(collector.Config{Delivery: "stream"}, markAdvice)
		s.edit("LOGS", markForLogbraid)
		s.start("stream")
		s.expectCompleteLog(20)
		if got := s.snapshot()["LOGS"].Config.MaxBytes; got != -1 {
			s.Errorf("got a size limit of %d, want the operator's, which is none", got)
		}
	})
}

func TestAdviceToKeepStreamDelivery(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.create(operatorStream("orders"))
		s.storeOrder()
		s.start("stream")
		s.expectRefusal(collector.Config{}, "keep LOGBRAID_DELIVERY=stream")
		s.runJob()
		s.start("stream")
		s.expectCompleteLog(20)
		s.expectStored("LOGS", "order", 1)
	})
}

func TestAdviceToUseSubjectsOfCreator(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.create(collectorStream())
		s.runJob()
		s.expectRefusal(collector.Config{Delivery: "stream", Apps: []string{"web"}}, "LOGBRAID_APPS of the collector that created it")
		s.start("stream")
		s.expectCompleteLog(20)
	})
}

func TestAdviceToRenameOurStream(t *testing.T) {
	for name, partitions := range map[string]string{"LOGS": "", "LOGS_PARTITIONS": "0-1/2"} {
		t.Run(name, func(t *testing.T) {
			simulateSharedServer(t, func(s *sharedServer) {
				if partitions != "" {
					s.mapPartitions()
				}
				s.create(jetstream.StreamConfig{Name: name, Subjects: []string{"orders"}})
				s.storeOrder()
				// An attempt to give the user's stream these replicas would fail with another error.
				cfg := collector.Config{Delivery: "stream", Partitions: partitions, Stream: collector.StreamConfig{Replicas: 3}}
				s.expectRefusal(cfg, "another LOGBRAID_STREAM for the collector, every worker")
				renamed := func(c *collector.Config) {
					c.Stream.Name = "BRAID"
					c.Partitions = partitions
				}
				s.start("stream", renamed)
				s.stopCollector()
				s.runJob(func(c *publisher.Config) { c.Stream = "BRAID" })
				s.start("stream", renamed)
				s.expectCompleteLog(20)
				s.expectStored(name, "order", 1)
			})
		})
	}
}

func TestAdviceToSourceFromOurStream(t *testing.T) {
	simulateSharedServer(t, func(s *sharedServer) {
		s.create(jetstream.StreamConfig{Name: "ANALYTICS", Subjects: []string{"logs.>"}, NoAck: true})
		s.start("direct")
		s.runJob()
		s.expectRefusal(collector.Config{Delivery: "stream"}, "subjects overlap", ownStreamSteps)
		s.edit("ANALYTICS", func(c *jetstream.StreamConfig) {
			c.Subjects = nil
			c.Sources = sourceFrom("LOGS")
		})
		k := s.newWorker().log(20)
		time.Sleep(5 * time.Second)
		s.start("stream", keepForADay)
		s.close(k)
		s.awaitSource("ANALYTICS")
		s.expectBothComplete()
	})
}
