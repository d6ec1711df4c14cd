package journal

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

func checkEncoding[T comparable](t *testing.T, value T, text string) {
	t.Helper()
	if got, err := json.Marshal(value); err != nil || string(got) != text {
		t.Errorf("encoded as %s, %v; want %s", got, err, text)
	}
	var got T
	if err := json.Unmarshal([]byte(text), &got); err != nil || got != value {
		t.Errorf("decoded %s as %+v, %v; want %+v", text, got, err, value)
	}
}

func TestRunCountersEncoding(t *testing.T) {
	r := RunWithID{ID: "r", Run: Run{LastSeq: 20, Ended: true}}
	checkEncoding(t, r, `{"id":"r","last":20,"ended":true}`)
	r.Dropped = 5
	r.Lost = 4
	r.Excess = 3
	r.LostEarly = 2
	r.Unseen = 1
	checkEncoding(t, r, `{"id":"r","last":20,"dropped":5,"lost":4,"excess":3,"early":2,"unseen":1,"ended":true}`)
}

func TestEvictedTotalsEncoding(t *testing.T) {
	checkEncoding(t, verdict.EvictedTotals{}, `{"runs":0,"logged":0}`)
	e := verdict.EvictedTotals{Runs: 7, Unfinished: 6, Logged: 20}
	e.Dropped = 5
	e.Lost = 4
	e.Unseen = 3
	e.Excess = 2
	checkEncoding(t, e, `{"runs":7,"unfinished":6,"logged":20,"dropped":5,"lost":4,"unseen":3,"excess":2}`)
}

func TestBinaryRunCounters(t *testing.T) {
	d := decoder{rest: []byte{
		1, 0, 1, // kind, synced, number of runs
		1, 'r', 1, 's', // ID, subject
		20, 5, 4, 3, // last, dropped, lost, excess
		1, 0, // flags, the entry that changed it
		0, 0, 0, 0, // no evicted runs, files, boot ID or position
	}}
	want := RunWithID{ID: "r", Run: Run{Subject: "s", LastSeq: 20, Ended: true}}
	want.Dropped = 5
	want.Lost = 4
	want.Excess = 3
	var e binaryEntry
	d.decodePayload(&e)
	if d.failed || !slices.Equal(e.Runs, []RunWithID{want}) {
		t.Errorf("got %+v, failed %t; want %+v", e.Runs, d.failed, want)
	}
}
