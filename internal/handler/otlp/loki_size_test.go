package otlp

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"
)

// stageNested adds n records with ten nested keys. Loki repeats the outer key for each, so a record grows to about ten times keyLen.
func (r *rig) stageNested(n, keyLen int) {
	before := len(r.text)
	r.stage("w1", time.Now(), n, "step")
	fields := fmt.Appendf(nil, `"msg":"step",%q:{"0":0,"1":1,"2":2,"3":3,"4":4,"5":5,"6":6,"7":7,"8":8,"9":9}`, strings.Repeat("k", keyLen))
	r.text = append(r.text[:before], bytes.ReplaceAll(r.text[before:], []byte(`"msg":"step"`), fields)...)
}

func TestRequestTooLargeForLokiIsSplit(t *testing.T) {
	for name, c := range map[string]struct {
		megabytes   int // after flattening
		rate, burst float64
		perStream   bool
	}{
		"gRPC's limit":           {5, 4 << 20, 6 << 20, false},
		"the default burst":      {15, 4 << 20, 6 << 20, false},
		"a burst below the rate": {3, 50 << 20, 1 << 20, false},
		"a low rate":             {3, 1 << 19, 1 << 20, false},
		"a stream's burst":       {3, 3 << 20, 1 << 20, true},
	} {
		for _, shortJob := range []bool{true, false} {
			withStoppedRig(t, func(r *rig) {
				r.stageNested(100*c.megabytes, 1000)
				loki := r.respondAsLoki()
				loki.rate, loki.burst, loki.perStream = c.rate, c.burst, c.perStream
				if shortJob {
					r.runJob()
				} else {
					r.commit()
					r.start()
					defer r.stop()
					advanceTime(5 * time.Minute)
				}
				if s := r.Stats(); s.Records != r.seq || s.Refused > 0 || len(loki.entries) != int(r.seq) {
					t.Errorf("%s, short job %v: got %+v and %d stored, want all %d", name, shortJob, s, len(loki.entries), r.seq)
				}
			})
		}
	}
}

func TestOutageAndRateLimitAreRetriedWhole(t *testing.T) {
	for name, respond := range map[string]func(l *lokiMock, c call) reply{
		"an outage": func(*lokiMock, call) reply { return reply{503, nil, statusMessage("empty ring")} },
		"too many streams": func(*lokiMock, call) reply {
			return reply{429, nil, statusMessage("maximum active stream limit exceeded")}
		},
		"no tokens at all": func(l *lokiMock, c call) reply { return l.throttled(len(c.seqs), len(c.body)) },
		"a slow refill":    (*lokiMock).push,
	} {
		withStoppedRig(t, func(r *rig) {
			r.stageNested(100, 1000)
			r.commit()
			loki := r.respondAsLoki()
			loki.rate, loki.filledAt = 20_000, time.Now() // the bucket is empty
			r.respondWith(func(c call) reply { return respond(loki, c) })
			r.start()
			defer r.stop()
			advanceTime(5 * time.Minute)
			calls := r.respondWith(loki.push)
			advanceTime(time.Minute)
			if len(calls) < 5 {
				t.Errorf("%s: got %d requests, want several retries", name, len(calls))
			}
			for _, c := range append(calls, r.respondWith(loki.push)...) {
				if n := len(c.seqs); n != 0 && n != 100 {
					t.Errorf("%s: got a request with %d of the 100 records", name, n)
				}
			}
			r.wantStored(0, 1)
		})
	}
}

func TestRequestThatEndsInALongLineIsSplit(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.stage("w1", time.Now(), 40, strings.Repeat("x", 1000))
		r.stage("w1", time.Now(), 1, strings.Repeat("x", 200_000))
		loki := r.respondAsLoki()
		loki.burst = 220_000
		r.runJob()
		r.wantStored(0, 1)
	})
}

// Other senders leave room for a test record, but not for a record of the log.
func TestRateLimitSkipsNoRecord(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.stageNested(100, 1000)
		r.commit()
		loki := r.respondAsLoki()
		loki.burst = 1000
		r.start()
		defer r.stop()
		advanceTime(10 * time.Minute)
		canaries := 0
		for _, c := range r.respondAlways(reply{}) {
			canaries += bytes.Count(c.body, []byte("export test record"))
		}
		if s := r.Stats(); s.Records+s.Refused > 0 || canaries != 1 {
			t.Errorf("got %+v and %d test records, want nothing settled and one test record", s, canaries)
		}
		advanceTime(time.Minute)
		r.wantStored(0, 1)
	})
}

// For a while, other senders leave room only for small requests.
func TestRequestsRegainTheirSizeAfterARateLimit(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		line := strings.Repeat("x", 1000)
		r.stage("w1", time.Now(), 1000, line)
		r.commit()
		loki := r.respondAsLoki()
		loki.burst = 100_000
		r.start()
		defer r.stop()
		advanceTime(time.Minute)
		r.wantStored(0, 1)

		r.respondWith(func(c call) reply {
			loki.burst = 6 << 20
			return loki.push(c)
		})
		largest := 0
		for range 2 {
			r.stage("w1", time.Now(), 1000, line)
			r.commit()
			advanceTime(time.Minute)
		}
		for _, c := range r.respondAlways(reply{}) {
			largest = max(largest, len(c.seqs))
		}
		if largest != 1000 {
			t.Errorf("got at most %d records in a request, want all 1000", largest)
		}
	})
}
