package source

import (
	"fmt"
	"maps"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

func anyHold(*hold) bool { return true }

// A durable consumer of an earlier release has no checkpoint: its ack floor counts.
func TestPurgeUsesAckFloorWithoutCheckpoint(t *testing.T) {
	s := newUnstartedStream(t, new(nats.Conn))
	for _, step := range []struct{ pending, logSeq, want uint64 }{{1, 50, 5}, {0, 60, 51}} {
		s.updateHolds(&jetstream.StreamInfo{}, []*jetstream.ConsumerInfo{{
			Name:       "d",
			Config:     jetstream.ConsumerConfig{Durable: "d"},
			AckFloor:   jetstream.SequenceInfo{Stream: 4},
			NumPending: step.pending,
			TimeStamp:  time.Now(),
		}}, step.logSeq)
		if got := s.holds.firstHeld(anyHold); got != step.want {
			t.Errorf("with %d pending: held from %d, want %d", step.pending, got, step.want)
		}
	}
}

// A watchedReader is a live reader as the collector sees it. The stream has seqs 100 to 1000.
type watchedReader struct {
	*Stream
	metadata  map[string]string
	delivered uint64
	missing   bool // a cluster cannot reach its consumer
	deleted   bool
	listed    jetstream.ConsumerInfo
}

func watchReader(t *testing.T) *watchedReader {
	return &watchedReader{
		Stream:   newUnstartedStream(t, new(nats.Conn)),
		metadata: map[string]string{streams.LiveKey: "true", streams.CheckpointKey: "10", streams.ProgressKey: "0"},
	}
}

// after runs a round each second, and returns how much the reader may then hold.
func (r *watchedReader) after(seconds int) string {
	for range seconds {
		time.Sleep(time.Second)
		if !r.missing {
			r.listed = jetstream.ConsumerInfo{
				Name:      "live-A",
				Config:    jetstream.ConsumerConfig{Metadata: maps.Clone(r.metadata)},
				Delivered: jetstream.SequenceInfo{Consumer: r.delivered},
				TimeStamp: time.Now(),
			}
		}
		var consumers []*jetstream.ConsumerInfo
		if listed := r.listed; !r.deleted {
			consumers = append(consumers, &listed)
		}
		r.updateHolds(&jetstream.StreamInfo{State: jetstream.StreamState{FirstSeq: 100, LastSeq: 1000, Msgs: 901}}, consumers, 1000)
	}
	switch {
	case r.holds.firstHeld(anyHold) == math.MaxUint64:
		return "0"
	case r.holds.firstHeld((*hold).isStalled) == math.MaxUint64:
		return "3/4"
	}
	return "1/4"
}

// Each event follows a pause of 30 s. The hold is taken 30, 50 and 70 s after the event.
func TestLiveReaderHoldFollowsProgress(t *testing.T) {
	const progress, none = "3/4 3/4 1/4", "3/4 1/4 1/4"
	set := func(key, value string) func(*watchedReader) {
		return func(r *watchedReader) { r.metadata[key] = value }
	}
	deliver := func(r *watchedReader) { r.delivered++ }
	for name, tt := range map[string]struct {
		event func(*watchedReader)
		want  string
	}{
		"takes a record":              {event: set(streams.ProgressKey, "1"), want: progress},
		"skips other apps":            {event: set(streams.CheckpointKey, "100"), want: progress},
		"follows the purge":           {event: set(streams.CheckpointKey, "99"), want: none},
		"only prefetches":             {event: deliver, want: none},
		"catches up":                  {event: set(streams.CheckpointKey, "1000"), want: "3/4 3/4 3/4"},
		"the server is down":          {event: func(*watchedReader) { time.Sleep(time.Hour) }, want: none},
		"its consumer is deleted":     {event: func(r *watchedReader) { r.deleted = true }, want: "3/4 1/4 0"},
		"its consumer is unreachable": {event: func(r *watchedReader) { r.missing = true }, want: "3/4 1/4 0"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := watchReader(t)
			r.after(30)
			tt.event(r)
			if got := fmt.Sprintf("%s %s %s", r.after(30), r.after(20), r.after(20)); got != tt.want {
				t.Errorf("%s: it may hold %s, want %s", name, got, tt.want)
			}
		})
	}
}
