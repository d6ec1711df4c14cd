package otlp

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/handler/export"
)

const day = 24 * time.Hour

func ago(d time.Duration) time.Time { return time.Now().Add(-d) }

// statusMessage returns a google.rpc.Status without a code.
func statusMessage(message string) string {
	var m request
	m.putBytes(2, []byte(message))
	return string(m.buf)
}

func TestRefusalReasonIsReadable(t *testing.T) {
	for _, refusal := range []reply{
		{400, http.Header{"Content-Type": {"application/octet-stream"}}, statusMessage("too old")},
		{400, http.Header{"Content-Type": {protobufContentType}}, "\x08\x03" + statusMessage("too old")},
		{400, nil, "too old"},
	} {
		withStoppedRig(t, func(r *rig) {
			r.respondAlways(refusal)
			r.write(1, "row")
			r.runJob()
			r.wantLogged("400 Bad Request: too old")
		})
	}
}

func TestBadRecordInLokiBacklogCountsOnce(t *testing.T) {
	for _, bad := range []int{0, 299, 599} {
		withStoppedRig(t, func(r *rig) {
			r.stage("live", time.Now(), 1, "row")
			for i := range 600 {
				msg := "row"
				if i == bad {
					msg = "large"
				}
				r.stage("w1", ago(time.Duration(600-i)*time.Minute), 1, msg)
			}
			stored := r.respondAsLoki().seqs
			r.runJob()
			if s := r.Stats(); s.Refused != 1 || s.Records != 600 || len(stored) != 600 {
				t.Errorf("record %d is bad: got %+v and %d stored, want 1 refused and 600 stored", bad, s, len(stored))
			}
		})
	}
}

func TestBacklogTakesFewRequests(t *testing.T) {
	hourly := func(i int) time.Duration { return time.Duration(100-i) * time.Hour }
	twoClocks := func(i int) time.Duration { return time.Duration(1-i%2) * 2 * time.Hour }
	for name, c := range map[string]struct {
		path     string
		age      func(i int) time.Duration
		requests int
	}{
		"sparse":                   {"/v1/logs", hourly, 1},
		"sparse, to Elasticsearch": {"/_otlp/v1/logs", hourly, 1},
		"dense, to Loki":           {"/otlp/v1/logs", func(int) time.Duration { return day }, 1},
		"from two clocks, to Loki": {"/otlp/v1/logs", twoClocks, 2},
	} {
		withStoppedRig(t, func(r *rig) {
			r.path = c.path
			for i := range 100 {
				r.stage("w1", ago(c.age(i)), 1, "row")
			}
			r.runJob()
			r.wantStored(0, 1)
			if len(r.calls) > c.requests {
				t.Errorf("%s: got %d requests, want at most %d", name, len(r.calls), c.requests)
			}
		})
	}
}

func TestSparseBacklogAcrossLokiAgeLimit(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		for hours := 10 * 24; hours > 0; hours-- {
			r.stage("w1", ago(time.Duration(hours)*time.Hour-time.Minute), 1, "row")
		}
		stored := r.respondAsLoki().seqs
		r.runJob()
		if s := r.Stats(); s.Refused != 3*24 || len(stored) != 7*24 || len(r.calls) > 245 {
			t.Errorf("got %+v, %d stored and %d requests; want 72 refused, 168 stored, and about 240", s, len(stored), len(r.calls))
		}
	})
}

// No job waits for the refusals, and each continues where the last one stopped, also over a slow link.
func TestRefusalsDoNotProlongClose(t *testing.T) {
	for latency, old := range map[time.Duration]int{10 * time.Millisecond: 1500, 150 * time.Millisecond: 100} {
		withStoppedRig(t, func(r *rig) {
			r.latency = latency
			r.stage("w1", ago(8*day), old, "row")
			r.write(1, "today")
			stored := r.respondAsLoki().seqs
			refused := 0
			for range 10 {
				if took := r.runJob(); took > export.CloseIdleTimeout+time.Second {
					t.Errorf("latency %v: a job took %v", latency, took)
				}
				refused += int(r.Stats().Refused)
			}
			if s := r.Stats(); refused != old || s.Unsent > 0 || !stored[old+1] {
				t.Errorf("latency %v: got %d refused, %+v, stored %v; want %d refused and the last stored", latency, refused, s, stored, old)
			}
			r.wantLogged("the receiver is refusing records; to leave out old ones, add since=")
			sentAlone := map[int]bool{}
			for _, c := range r.calls {
				if len(c.seqs) == 1 {
					sentAlone[c.seqs[0]] = true
				}
			}
			if len(sentAlone) < old {
				t.Errorf("latency %v: %d records were refused on their own, want all %d", latency, len(sentAlone), old)
			}
		})
	}
}

func TestCloseWaitsForBacklogThatLokiAccepts(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.latency = time.Second
		for hours := 20; hours > 0; hours-- {
			r.stage("w1", ago(time.Duration(hours)*time.Hour), 1, "row")
		}
		r.respondAsLoki()
		r.runJob()
		r.wantStored(0, 1)
	})
}

func TestNoAdviceOnSinceForOtherRefusals(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.latency = 150 * time.Millisecond
		r.write(100, "large")
		r.respondAsLoki()
		r.runJob()
		r.wantLogged("the receiver is refusing records")
		if strings.Contains(r.logged, "since=") {
			t.Errorf("want no advice on old records, got:\n%s", r.logged)
		}
	})
}
