package otlp

import (
	"bytes"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLokiKeepsLinesPrintedAtOnceInOrder(t *testing.T) {
	for _, before := range []uint64{0, 65_000, 899_999} {
		withStoppedRig(t, func(r *rig) {
			printedAt := time.Now()
			r.seq = before
			r.stage("w1", printedAt, 3000, "row skipped")
			loki := r.respondAsLoki()
			r.runJob()
			entries := loki.query()
			if len(entries) != 3000 {
				t.Fatalf("after seq %d: got %d records, want 3000", before, len(entries))
			}
			for i, e := range entries {
				if want := int(before) + i + 1; e.seq() != want {
					t.Fatalf("got seq %d in place of %d", e.seq(), want)
				}
				if moved := time.Unix(0, e.nanos).Sub(printedAt); moved < 0 || moved >= time.Millisecond || e.observed != printedAt.UnixNano() {
					t.Fatalf("got %+v, moved by %v; want less than 1ms, and the exact time as observed", e, moved)
				}
			}
		})
	}
}

func TestLokiKeepsEqualLinesOfTwoRuns(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.stage("w1", time.Now(), 10, "started")
		r.text = append(r.text, bytes.ReplaceAll(r.text, []byte("RUN0000001"), []byte("RUN0000002"))...)
		loki := r.respondAsLoki()
		r.runJob()
		if got := len(loki.entries); got != 20 {
			t.Errorf("got %d records, want 20", got)
		}
	})
}

// The resent records are in other requests than at first.
func TestResendAddsNoCopyInLoki(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		loki := r.respondAsLoki()
		printedAt := time.Now()
		r.write(1, "row")
		r.start()
		saved := testutil.ReadFile(t, r.statePath())
		for range 3 {
			r.stage("w1", printedAt, 33, "row")
			r.commit()
			advanceTime(time.Second)
		}
		r.kill()
		r.writeFile("state", []byte(saved)) // as if the export had been too busy to save
		r.respondWith(loki.push)
		r.runJob()
		r.wantStored(0, 2)
		if got := len(loki.entries); got != 100 {
			t.Errorf("got %d records, want 100", got)
		}
	})
}

func TestOtherReceiversGetExactTimes(t *testing.T) {
	for _, path := range []string{"/v1/logs", "/_otlp/v1/logs", "/insert/opentelemetry/v1/logs"} {
		withStoppedRig(t, func(r *rig) {
			r.path = path
			printedAt := time.Now()
			r.stage("w1", printedAt, 3, "row")
			r.runJob()
			r.wantStored(0, 1)
			for _, e := range decodeEntries(r.calls[0].body) {
				if e.nanos != printedAt.UnixNano() {
					t.Errorf("%s: got the time %d, want %d", path, e.nanos, printedAt.UnixNano())
				}
			}
		})
	}
}
