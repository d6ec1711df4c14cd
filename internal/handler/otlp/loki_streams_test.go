package otlp

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// stageInTurns adds rounds in which each of a number of workers logs n records.
func (r *rig) stageInTurns(rounds, workers, n int) {
	for range rounds {
		for w := range workers {
			r.stage(fmt.Sprint("w", w), time.Now(), n, "row")
		}
	}
}

func TestRefusedLokiStreamIsRetried(t *testing.T) {
	for _, refused := range []int{90, 10} { // of 100 records
		withStoppedRig(t, func(r *rig) {
			r.stage("quiet", time.Now(), 100-refused, "row")
			r.stage("busy", time.Now(), refused, "row")
			loki := r.respondAsLoki()
			loki.overLimit = "busy"
			r.runJob()
			if s := r.Stats(); s.Records+s.Refused > 0 || s.Unsent != 100 {
				t.Errorf("%d refused: got %+v, want all 100 records left for the next start", refused, s)
			}
			loki.overLimit = ""
			r.runJob()
			if s := r.Stats(); s.Records != 100 || len(loki.seqs) != 100 {
				t.Errorf("%d refused: got %+v and %d stored, want all 100", refused, s, len(loki.seqs))
			}
		})
	}
}

func TestRestartResendsNoStreamThatLokiAccepted(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.stageInTurns(10, 4, 5)
		loki := r.respondAsLoki()
		loki.overLimit = "w3"
		r.runJob()
		r.runJob()
		r.wantStored(50, 1)
		loki.overLimit = ""
		r.runJob()
		r.wantStored(0, 1)
		if state := testutil.Value(os.ReadFile(r.statePath())); bytes.Contains(state, []byte("accepted")) {
			t.Errorf("the state still lists accepted lines: %s", state)
		}
	})
}

// Another machine has moved one stream two hours ahead.
func TestRecordsBehindTheirLokiStreamAreCounted(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		loki := r.respondAsLoki()
		r.stage("late", time.Now(), 1, "row")
		r.runJob()
		for range 30 {
			r.stage("late", ago(2*time.Hour), 1, "row")
			r.stage("w1", time.Now(), 2, "row")
		}
		r.runJob()
		if s := r.Stats(); s.Refused != 30 || s.Records != 60 || len(loki.seqs) != 61 {
			t.Errorf("got %+v and %d stored, want 30 refused, 60 accepted and 61 stored", s, len(loki.seqs))
		}
	})
}

func TestRequestsForABatch(t *testing.T) {
	for name, c := range map[string]struct {
		path  string
		stage func(r *rig)
		want  []int // the number of records in each request
	}{
		"three workers, to another receiver": {"/v1/logs", func(r *rig) { r.stageInTurns(10, 3, 1) }, []int{30}},
		"three workers":                      {lokiPath, func(r *rig) { r.stageInTurns(10, 3, 1) }, []int{10, 10, 10}},
		"eleven workers":                     {lokiPath, func(r *rig) { r.stageInTurns(10, 11, 1) }, []int{110}},
		"one busy worker among many": {lokiPath, func(r *rig) {
			r.stageInTurns(1, 20, 2)
			r.stage("busy", time.Now(), 60, "row")
		}, []int{60, 40}},
		"one worker name in two apps": {lokiPath, func(r *rig) {
			r.stage("w1", time.Now(), 3, "row")
			r.text = bytes.Replace(r.text, []byte(`"app":"etl"`), []byte(`"app":"web"`), 1)
		}, []int{2, 1}},
	} {
		withStoppedRig(t, func(r *rig) {
			r.path = c.path
			c.stage(r)
			r.runJob()
			r.wantStored(0, 1)
			var got []int
			for _, request := range r.calls {
				got = append(got, len(request.seqs))
				if !slices.IsSorted(request.seqs) {
					t.Errorf("%s: got the records %v, want the order of the log", name, request.seqs)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: got requests with %v records, want %v", name, got, c.want)
			}
		})
	}
}

// Another receiver gets one request for each batch, so it is the measure.
func TestEqualWorkersCostLokiNoExtraRequests(t *testing.T) {
	const workers = 200
	for name, export := range map[string]func(r *rig){
		"a backlog": func(r *rig) {
			r.stageInTurns(10, workers, 20)
			r.runJob()
		},
		"a running job": func(r *rig) {
			r.start()
			defer r.stop()
			for range 20 {
				r.stageInTurns(1, workers, 1)
				r.commit()
				advanceTime(time.Second)
			}
		},
	} {
		requests := map[string]int{}
		for _, path := range []string{lokiPath, "/v1/logs"} {
			withStoppedRig(t, func(r *rig) {
				r.path = path
				export(r)
				r.wantStored(0, 1)
				requests[path] = len(r.calls)
			})
		}
		t.Logf("%s: requests by path: %v", name, requests)
		if requests[lokiPath] > requests["/v1/logs"] {
			t.Errorf("%s: got %d requests to Loki, want at most %d", name, requests[lokiPath], requests["/v1/logs"])
		}
	}
}

func TestOnlyOtherReceiversGetAcceptedRecordsAgain(t *testing.T) {
	for path, copies := range map[string]int{lokiPath: 1, "/v1/logs": 2} {
		for name, fail := range map[string]func(r *rig){
			"no connection":      func(r *rig) { r.respondNext(down) },
			"a proxy's 502":      func(r *rig) { r.respondNext(reply{status: 502}) },
			"a killed collector": func(r *rig) { r.kill(); r.start() },
		} {
			t.Run(name+" at "+path, func(t *testing.T) {
				withStoppedRig(t, func(r *rig) {
					r.path = path
					r.write(100, "before")
					r.start()
					defer r.stop()
					advanceTime(6 * time.Second) // the cursor has been saved
					fail(r)
					r.write(1, "after")
					advanceTime(time.Minute)
					r.wantStored(0, copies)
				})
			})
		}
	}
}

func TestOutageWithinALokiBatchLosesNothing(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.path = lokiPath
		r.stageInTurns(10, 3, 1)
		r.respondNext(reply{}, down)
		r.runJob()
		r.wantStored(0, 1)
	})
}

func TestBacklogAtLokiRateLimitArrivesOnce(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.stageInTurns(10, 4, 1000)
		loki := r.respondAsLoki()
		loki.rate, loki.burst = 400_000, 600_000
		r.runJob()
		r.wantStored(0, 1)
		if r.Stats().Errors == 0 {
			t.Error("the rate limit was too weak to show anything")
		}
	})
}
