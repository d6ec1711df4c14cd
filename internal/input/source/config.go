package source

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// Retention is how much of the committed messages the stream retains for readers. A zero field sets no limit by age, or by size.
// With both set, a message is purged as soon as either limit is reached.
type Retention struct {
	Age   time.Duration
	Bytes int64
}

// ParseRetention parses a duration, a size, or both, separated by a space or a comma. "" and "0" retain nothing.
func ParseRetention(text string) (Retention, error) {
	var k Retention
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == ',' }) {
		if n, err := strconv.ParseInt(word, 10, 64); err == nil && n == 0 {
			continue
		}
		if age, err := units.ParseDuration(word); err == nil && age > 0 && k.Age == 0 {
			k.Age = age
		} else if size, err := settings.ParseSize(word); err == nil && size > 0 && k.Bytes == 0 {
			k.Bytes = int64(size)
		} else {
			return Retention{}, errors.New("neither a duration nor a size")
		}
	}
	return k, nil
}

// Subjects returns the subjects that a collector receives: all under the prefix, or those of some apps.
func Subjects(prefix string, apps []string) []string {
	if len(apps) == 0 {
		return []string{prefix + ".>"}
	}
	var subjects []string
	for _, app := range apps {
		subjects = append(subjects, prefix+"."+wire.EscapeToken(strings.TrimSpace(app))+".>")
	}
	slices.Sort(subjects)
	return slices.Compact(subjects)
}

// The marks of a stream that a collector creates. An operator who makes a stream for logbraid gives it only the metadata.
const (
	creatorKey, creator = "made-by", "logbraid"
	streamDescription   = "log records on their way to the collector"
)

func hasCreatorMark(c jetstream.StreamConfig) bool { return c.Metadata[creatorKey] == creator }

// createdByCollector reports whether a collector may update the stream when its settings change.
func createdByCollector(c jetstream.StreamConfig) bool {
	return hasCreatorMark(c) && c.Description == streamDescription
}

// config returns the stream that the collector creates. It never discards a message on its own. When it is full it rejects new
// ones, and the publishers keep their records.
func (o StreamOptions) config() jetstream.StreamConfig {
	c := jetstream.StreamConfig{
		Name:        o.Name,
		Description: streamDescription,
		Subjects:    Subjects(o.Prefix, o.Apps),
		Retention:   jetstream.LimitsPolicy,
		Storage:     jetstream.FileStorage,
		Discard:     jetstream.DiscardNew,
		MaxBytes:    o.MaxBytes,
		Replicas:    o.Replicas,
		Duplicates:  o.DuplicateWindow,
		Metadata:    map[string]string{creatorKey: creator},
	}
	if o.Compression == "s2" {
		c.Compression = jetstream.S2Compression
	}
	return c
}

// applySettings returns a stream's configuration with our settings applied. Any stream is opened or closed as wanted (see DrainAndClose).
// One that a collector created also gets our size limit, compression, replicas and duplicate window, and our subjects if it is
// ours.
func (o StreamOptions) applySettings(c, want jetstream.StreamConfig, ours bool) (_ jetstream.StreamConfig, changed bool) {
	old := c
	if ours || isClosed(c) != isClosed(want) {
		c.Subjects, c.NoAck = want.Subjects, want.NoAck
	}
	if createdByCollector(c) && o.checkLosslessSettings(c, want) == nil {
		c.MaxBytes, c.Compression, c.Replicas = want.MaxBytes, want.Compression, cmp.Or(want.Replicas, c.Replicas)
		c.Duplicates = cmp.Or(want.Duplicates, c.Duplicates)
	}
	storageChanged := c.MaxBytes != old.MaxBytes || c.Compression != old.Compression || c.Replicas != old.Replicas
	return c, !slices.Equal(c.Subjects, old.Subjects) || storageChanged || c.Duplicates != old.Duplicates
}

// checkLosslessSettings returns an error that lists every setting of a stream that could lose an acknowledged record,
// or keep it from being written.
func (o StreamOptions) checkLosslessSettings(c, want jetstream.StreamConfig) error {
	covered := slices.Equal(c.Subjects, want.Subjects)
	if !createdByCollector(c) && len(o.Apps) == 0 && !streams.IsPartitioned(want) { // an operator's stream may have other subjects too
		covered = slices.ContainsFunc(c.Subjects, func(subject string) bool { return covers(subject, want.Subjects[0]) })
	}
	var reasons []string
	for _, r := range []struct {
		wrong  bool
		reason string
	}{
		{
			!covered,
			fmt.Sprintf("its subjects are %s, and this collector's are %s (LOGBRAID_PREFIX, LOGBRAID_APPS)",
				strings.Join(c.Subjects, " "), strings.Join(want.Subjects, " ")),
		},
		{c.Discard != jetstream.DiscardNew, "it discards old messages when it is full (discard must be new)"},
		{c.Retention != jetstream.LimitsPolicy, fmt.Sprintf("its retention is %s, not limits", strings.ToLower(c.Retention.String()))},
		{c.Storage != jetstream.FileStorage, "it is stored in memory"},
		{c.MaxAge > 0, fmt.Sprintf("messages expire after %s (max age)", c.MaxAge)},
		{c.MaxMsgs > 0, fmt.Sprintf("it is limited to %s, however small (limit its bytes instead)",
			english.Count(c.MaxMsgs, "message", "messages"))},
		{c.MaxMsgsPerSubject > 0, fmt.Sprintf("it is limited to %s of one worker",
			english.Count(c.MaxMsgsPerSubject, "message", "messages"))},
		{
			c.MaxMsgSize > 0,
			fmt.Sprintf("it rejects messages above %d bytes, which workers cannot detect (limit the server's max_payload instead)",
				c.MaxMsgSize),
		},
		{c.PersistMode == jetstream.AsyncPersistMode, "it acknowledges before it has written (persist mode async)"},
		{c.AllowRollup, "a message may replace all others (rollup)"},
		{c.AllowMsgTTL, "messages may expire (per-message TTL)"},
		{c.AllowMsgCounter, "its messages are counters"},
		{c.AllowMsgSchedules, "its messages are schedules"},
		{c.NoAck && !want.NoAck, "it does not acknowledge"},
		{
			c.MaxConsumers > 0 && c.MaxConsumers < consumersNeeded,
			fmt.Sprintf("it allows %s and a collector needs %d (max_consumers)",
				english.Count(c.MaxConsumers, "consumer", "consumers"), consumersNeeded),
		},
		{c.Sealed, "it is sealed"},
		{c.DenyPurge, "it cannot be purged, so it fills up (deny purge)"},
		{c.Mirror != nil || len(c.Sources) > 0, "it mirrors or sources other streams"},
		{c.SubjectTransform != nil, "it changes subjects"},
	} {
		if r.wrong {
			reasons = append(reasons, r.reason)
		}
	}
	if len(reasons) == 0 {
		return nil
	}
	return settingsError(c, want, reasons)
}

// nested reports whether a subject of one list covers a subject of the other. A stream whose subjects are nested with ours is
// meant for the records. One on logs.*.errors only happens to overlap logs.etl.>, which is no reason to refuse a start.
func nested(some, others []string) bool {
	return slices.ContainsFunc(some, func(a string) bool {
		return slices.ContainsFunc(others, func(b string) bool { return covers(a, b) || covers(b, a) })
	})
}

// overlap reports whether a message could match both lists of subjects.
func overlap(some, others []string) bool {
	return slices.ContainsFunc(some, func(a string) bool {
		return slices.ContainsFunc(others, func(b string) bool { return intersect(a, b) })
	})
}

// intersect reports whether a message could match both subjects. Neither need cover the other: logs.*.* and logs.etl.> intersect.
func intersect(subject, other string) bool {
	a, b := strings.Split(subject, "."), strings.Split(other, ".")
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == ">" || b[i] == ">":
			return true
		case a[i] != b[i] && a[i] != "*" && b[i] != "*":
			return false
		}
	}
	return len(a) == len(b)
}

// covers reports whether the subject wide, with wildcards, matches everything that narrow does.
func covers(wide, narrow string) bool {
	w, n := strings.Split(wide, "."), strings.Split(narrow, ".")
	for i, token := range w {
		switch {
		case i >= len(n):
			return false
		case token == ">":
			return true
		case n[i] == ">" || token != "*" && token != n[i]:
			return false
		}
	}
	return len(w) == len(n)
}
