package source

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

func TestUnsafeStreamSettingsAreRefused(t *testing.T) {
	o := StreamOptions{Name: "LOGS", Prefix: "logs", MaxBytes: 1 << 30}
	want := o.config()
	if err := o.checkLosslessSettings(want, want); err != nil {
		t.Fatalf("our own stream: %v", err)
	}
	good := want
	good.Metadata = nil // as if an operator had created it
	all := good
	for _, tt := range []struct {
		reason string
		change func(c *jetstream.StreamConfig)
	}{
		{"its subjects are logs.*.* other.>, and this collector's are logs.>", func(c *jetstream.StreamConfig) { c.Subjects = []string{"logs.*.*", "other.>"} }},
		{"discards old", func(c *jetstream.StreamConfig) { c.Discard = jetstream.DiscardOld }},
		{"retention is workqueue", func(c *jetstream.StreamConfig) { c.Retention = jetstream.WorkQueuePolicy }},
		{"in memory", func(c *jetstream.StreamConfig) { c.Storage = jetstream.MemoryStorage }},
		{"max age", func(c *jetstream.StreamConfig) { c.MaxAge = time.Hour }},
		{"limited to 7 messages", func(c *jetstream.StreamConfig) { c.MaxMsgs = 7 }},
		{"of one worker", func(c *jetstream.StreamConfig) { c.MaxMsgsPerSubject = 7 }},
		{"above 9 bytes", func(c *jetstream.StreamConfig) { c.MaxMsgSize = 9 }},
		{"persist mode async", func(c *jetstream.StreamConfig) { c.PersistMode = jetstream.AsyncPersistMode }},
		{"rollup", func(c *jetstream.StreamConfig) { c.AllowRollup = true }},
		{"TTL", func(c *jetstream.StreamConfig) { c.AllowMsgTTL = true }},
		{"counters", func(c *jetstream.StreamConfig) { c.AllowMsgCounter = true }},
		{"schedules", func(c *jetstream.StreamConfig) { c.AllowMsgSchedules = true }},
		{"does not acknowledge", func(c *jetstream.StreamConfig) { c.NoAck = true }},
		{"sealed", func(c *jetstream.StreamConfig) { c.Sealed = true }},
		{"cannot be purged", func(c *jetstream.StreamConfig) { c.DenyPurge = true }},
		{"sources other streams", func(c *jetstream.StreamConfig) { c.Sources = []*jetstream.StreamSource{{Name: "X"}} }},
		{"changes subjects", func(c *jetstream.StreamConfig) { c.SubjectTransform = &jetstream.SubjectTransformConfig{} }},
	} {
		c := good
		tt.change(&c)
		tt.change(&all)
		err := o.checkLosslessSettings(c, want)
		var refused *RefusedError
		if !errors.As(err, &refused) || !strings.Contains(refused.Reason, tt.reason) || strings.Contains(refused.Reason, ";") {
			t.Errorf("%s: %v", tt.reason, err)
		}
	}
	var refused *RefusedError
	if err := o.checkLosslessSettings(all, want); !errors.As(err, &refused) || strings.Count(refused.Reason, ";") != 17 {
		t.Errorf("not all of it is told at once: %v", err)
	}
	for _, c := range []jetstream.StreamConfig{{Subjects: []string{">"}}, {Subjects: []string{"a.b", "logs.>"}}, {Subjects: []string{"*.>"}}} {
		ok := good
		ok.Subjects = c.Subjects
		if err := o.checkLosslessSettings(ok, want); err != nil {
			t.Errorf("%v: %v", c.Subjects, err)
		}
	}
}

func TestWildcardSubjectCoversNarrowerSubject(t *testing.T) {
	for _, tt := range []struct {
		wide, narrow string
		want         bool
	}{
		{"logs.>", "logs.>", true}, {">", "logs.>", true}, {"*.>", "logs.>", true}, {"a.*.>", "a.b.>", true},
		{"logs.*", "logs.>", false}, {"logs.*.*", "logs.>", false}, {"logs.a.>", "logs.>", false}, {"logs", "logs.>", false},
		{"log.>", "logs.>", false}, {"logs.>", "logs", false}, {"logs.*", "logs.a", true}, {"logs.a", "logs.*", false},
	} {
		if got := covers(tt.wide, tt.narrow); got != tt.want {
			t.Errorf("covers(%q, %q) is %v", tt.wide, tt.narrow, got)
		}
	}
}

func TestParseRetention(t *testing.T) {
	for text, want := range map[string]Retention{
		"": {}, "0": {}, "24h": {Age: 24 * time.Hour}, "512MiB": {Bytes: 512 << 20}, "24h 1GiB": {24 * time.Hour, 1 << 30},
		"1GiB,90m": {90 * time.Minute, 1 << 30}, "7d": {Age: 7 * 24 * time.Hour}, "4096": {Bytes: 4096},
	} {
		if got, err := ParseRetention(text); err != nil || got != want {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"soon", "1h 2h", "1KiB 1KiB", "-1h", "1h x"} {
		if got, err := ParseRetention(text); err == nil {
			t.Errorf("%q: %+v", text, got)
		}
	}
}
