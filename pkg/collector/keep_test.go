package collector

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestKeepIsRefusedUnlessItCanWork(t *testing.T) {
	for keep, want := range map[string]string{
		"30": "needs a unit", "0": "needs a unit", "10 GiB": "needs a unit", "30d,5000000": "needs a unit",
		"100KiB": "at least 1MiB", "10ms": "at least 1s", "30d 7d": "one of each", "forever": "one of each", "-1h": "one of each",
		"500m": "a size or an age", "30d 500m": "a size or an age", "6M": "a size or an age",
		"6m": "6min for minutes, 180d for months, or 6MiB for megabytes", "10m": "10MiB", "1.5m,1GiB": "45d",
	} {
		err := Config{Dir: t.TempDir(), Keep: keep}.Validate()
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "LOGBRAID_KEEP") {
			t.Errorf("%q: got error %v, want one that names the setting and says %q", keep, err, want)
		}
	}
}

func TestKeepAcceptsWhatHasOneMeaning(t *testing.T) {
	for text, want := range map[string]logdir.Keep{
		"30min": {Age: 30 * time.Minute}, "1h30m": {Age: 90 * time.Minute}, "500M": {Size: 500 << 20}, "10MiB": {Size: 10 << 20},
	} {
		if got, reason := parseKeep(text); got != want {
			t.Errorf("%q: got %+v (%s), want %+v", text, got, reason, want)
		}
	}
}

func TestKeepCompletesTheHandlersThatItCovers(t *testing.T) {
	const (
		shipped = "rotate=100MiB&compress=zstd&max_total=4GiB&overridable=true"
		day     = 24 * time.Hour
		zstd    = layout.Zstd
	)
	type options = logdir.FileOptions
	for _, c := range []struct {
		keep, query string
		want        options
		deletes     bool
	}{
		{"", "", options{}, false},
		{"", shipped, options{RotateSize: 100 << 20, MaxTotalSize: 4 << 30, Compression: zstd}, true},
		{"100MiB", shipped, options{RotateSize: 10 << 20, Compression: zstd}, true},
		{"1GiB", shipped + "&every=24h", options{RotateSize: 100 << 20, RotateEvery: day, Compression: zstd}, true},
		{"30d", shipped, options{RotateSize: 100 << 20, MaxTotalSize: 4 << 30, RotateEvery: day, MaxAge: 30 * day, Compression: zstd}, true},
		{"20h 10GiB", "", options{RotateSize: 100 << 20, RotateEvery: time.Hour, MaxAge: 20 * time.Hour, Compression: zstd}, true},
		{"30d 1GiB", "every=7d&compress=gzip", options{RotateEvery: 7 * day, MaxAge: 30 * day, Compression: layout.Gzip}, true},
		{"1GiB", "rotate=1MiB&compress=none", options{RotateSize: 1 << 20}, true},
		{"30d 1GiB", "rotate=1MiB&keep=3", options{RotateSize: 1 << 20, KeepFiles: 3}, true},
	} {
		rc, err := Config{Dir: t.TempDir(), Keep: c.keep, Handlers: []string{"json://app.jsonl?" + c.query}}.resolve()
		testutil.Must(t, err)
		o := rc.handlers[0].FileOptions
		got := options{
			RotateSize: o.RotateSize, RotateEvery: o.RotateEvery, KeepFiles: o.KeepFiles, MaxAge: o.MaxAge, MaxTotalSize: o.MaxTotalSize,
			Compression: o.Compression,
		}
		if got != c.want || o.HasRetention() != c.deletes || rc.keepIsUnused != (o.KeepFiles > 0) {
			t.Errorf("%q with %q: got %+v, unused %v; want %+v", c.keep, c.query, o, rc.keepIsUnused, c.want)
		}
	}
}

func TestRetentionExplainsDeletionsInDiagnostics(t *testing.T) {
	var out strings.Builder
	log := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug}))
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl?rotate=1KiB&keep=1"}, Diagnostics: log})
	r.enqueue(publisherWithRecords("w1", 100), 1, 100)
	r.commitNext()
	r.close() // waits for the deletions
	const msg = "retention deleted a file"
	if !strings.Contains(out.String(), msg) || strings.Contains(r.readAll(), msg) {
		t.Errorf("got the diagnostics %q, want %q among them and not in the log", &out, msg)
	}
}
