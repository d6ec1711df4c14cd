package source

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const mib = 1 << 20

// sizedStream simulates one start of a collector whose disk has free bytes available.
func sizedStream(t *testing.T, nc *nats.Conn, o StreamOptions, free uint64) *Stream {
	t.Helper()
	o.Name = "LOGS"
	o.Prefix = "logs"
	o.Dir = t.TempDir()
	o.Diagnostics = slog.New(slog.DiscardHandler)
	s, err := NewStream(nc, o, NewQueue(mib))
	testutil.Must(t, err)
	s.freeSpace = func(string) (uint64, error) { return free, nil }
	return s
}

func mustEnsureStream(t *testing.T, s *Stream) *jetstream.StreamInfo {
	t.Helper()
	info, err := s.ensureStream(testutil.Context(t))
	testutil.Must(t, err)
	return info
}

func addBacklog(t *testing.T, s *Stream, mebibytes int) {
	t.Helper()
	for range 2 * mebibytes {
		if _, err := s.js.Publish(testutil.Context(t), "logs.etl.w1", make([]byte, mib/2)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSizeLimitIsRecomputedAtEachStart(t *testing.T) {
	_, nc := connect(t)
	start := func(maxBytes int64, onDisk int, free uint64) *Stream {
		return sizedStream(t, nc, StreamOptions{MaxBytes: maxBytes, StreamsOnDisk: onDisk}, free)
	}
	first := start(1<<30, 1, 0)
	if got := mustEnsureStream(t, first).Config.MaxBytes; got != MinMaxBytes {
		t.Errorf("a new stream on a full disk has a limit of %d", got)
	}
	second := start(1<<30, 1, 30*mib)
	mustEnsureStream(t, second)
	addBacklog(t, second, 6)
	if got := mustEnsureStream(t, first).Config.MaxBytes; got != 10*mib {
		t.Errorf("a running collector changed the limit to %d", got)
	}
	held := int64(mustEnsureStream(t, second).State.Bytes)
	unmeasured := start(1<<30, 1, 0)
	unmeasured.freeSpace = func(string) (uint64, error) { return 0, errors.ErrUnsupported }
	for _, tt := range []struct {
		name  string
		start *Stream
		want  int64
	}{
		{"large disk", start(1<<30, 1, 3<<30), 1 << 30},
		{"medium disk", start(1<<30, 1, 300*mib), held + 100*mib},
		{"small disk", start(1<<30, 1, 30*mib), held + 10*mib},
		{"nine streams", start(1<<30, 9, 27*mib), held + mib},
		{"full disk", start(1<<30, 1, 0), held},
		{"another disk", start(1<<30, 0, 0), 1 << 30},
		{"a size below the backlog", start(MinMaxBytes, 0, 0), held},
		{"free space unknown", unmeasured, 1 << 30},
	} {
		info := mustEnsureStream(t, tt.start)
		if info.Config.MaxBytes != tt.want || info.State.Msgs != 12 || isClosed(info.Config) {
			t.Errorf("%s: limit %d, want %d; %d of 12 messages; subjects %v", tt.name, info.Config.MaxBytes, tt.want, info.State.Msgs, info.Config.Subjects)
		}
	}
}

func TestLimitBelowBacklogWarnsAndAppliesLater(t *testing.T) {
	_, nc := connect(t)
	first := sizedStream(t, nc, StreamOptions{MaxBytes: 1 << 30}, 0)
	mustEnsureStream(t, first)
	addBacklog(t, first, 6)
	start := func() (limit int64, warnings string) {
		var out strings.Builder
		s := sizedStream(t, nc, StreamOptions{MaxBytes: MinMaxBytes}, 0)
		s.Diagnostics = slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn}))
		limit = mustEnsureStream(t, s).Config.MaxBytes
		return limit, out.String()
	}
	if _, warnings := start(); !strings.Contains(warnings, "LOGBRAID_STREAM_MAX_BYTES") || !strings.Contains(warnings, "setting=4MiB") {
		t.Errorf("with a backlog: warnings %q", warnings)
	}
	st, err := first.js.Stream(testutil.Context(t), "LOGS")
	testutil.Must(t, err)
	testutil.Must(t, st.Purge(testutil.Context(t)))
	if limit, warnings := start(); limit != MinMaxBytes || warnings != "" {
		t.Errorf("without a backlog: limit %d, warnings %q", limit, warnings)
	}
}

func TestLoweringLimitKeepsConcurrentMessages(t *testing.T) {
	_, nc := connect(t)
	mustEnsureStream(t, sizedStream(t, nc, StreamOptions{MaxBytes: 1 << 30}, 0))
	s := sizedStream(t, nc, StreamOptions{MaxBytes: 1 << 30, StreamsOnDisk: 1}, 0)
	s.freeSpace = func(string) (uint64, error) { // called after the stream's size was read
		addBacklog(t, s, 6)
		return 0, nil
	}
	if info := mustEnsureStream(t, s); info.State.Msgs != 12 || info.Config.MaxBytes != int64(info.State.Bytes) {
		t.Errorf("%d of 12 messages are left, %d bytes under a limit of %d", info.State.Msgs, info.State.Bytes, info.Config.MaxBytes)
	}
}
