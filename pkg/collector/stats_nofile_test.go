package collector

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

func TestNoFileCountsWhatTheFilesLack(t *testing.T) {
	filters := []string{"level=trace", "level=error", "logger=a", "worker=w1", "filter=level<warn+and+logger=b", "filter=red"}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(from ...string) string { return from[random.IntN(len(from))] }
		r := newRigWith(t, Config{
			Dir:      t.TempDir(),
			Handlers: []string{"json://DIR/a.jsonl?" + pick(filters...), "file://DIR/b.log?" + pick(filters...)},
			Extra:    []UserHandler{{Name: "not a file", Handle: func(Lines) error { return nil }}},
		})
		holder, joiner := layout.Job{ID: wire.NewRunID()}, layout.Job{ID: wire.NewRunID(), Joined: time.Now()}
		var missing [4]uint64 // of the holder, the joiner, a run that names no job, and an earlier run
		for i, prefix := range []string{holder.ID + "-", joiner.ID + "-", "", ""} {
			p := newPublisher("etl", pick("w1", "w2"))
			p.id.Run = prefix + wire.NewRunID()
			holder.IsEarlier = func(run string) bool { return run == p.id.Run }
			for n := range 30 {
				level := record.Info + record.Level(random.IntN(3))
				p.log(1, level, pick("a", "b"), fmt.Sprintf("row-%d-%d %s", i, n, pick("red", "blue")))
			}
			r.reporter.queueRecord(record.Info, "not counted")
			r.enqueue(p, 1, 20)
			r.enqueue(p, 1, 30) // a resend
			r.commitNext()
			files := r.read("a.jsonl") + r.read("b.log")
			for n := range 30 {
				if !strings.Contains(files, fmt.Sprintf("row-%d-%d ", i, n)) {
					missing[i]++
				}
			}
		}
		var ofHolder, ofJoiner Stats
		r.table.fillJobStats(&holder, &ofHolder)
		r.table.fillJobStats(&joiner, &ofJoiner)
		got := [3]uint64{ofHolder.NoFile, ofJoiner.NoFile, r.stats().NoFile}
		want := [3]uint64{missing[0] + missing[2], missing[1], missing[0] + missing[1] + missing[2] + missing[3]}
		if got != want {
			t.Errorf("seed %d: got %v for the holder, the joiner and all, want %v", seed, got, want)
		}
	}
}

func TestNoFileCountsOutliveTheirRuns(t *testing.T) {
	r := newRig(t, t.TempDir(), "file://DIR/errors.log?level=error")
	running, ended := wire.NewRunID(), wire.NewRunID()
	for _, prefix := range []string{running + "-", ended + "-", ""} {
		p := newPublisher("etl", "w1")
		p.id.Run = prefix + wire.NewRunID()
		p.log(2, record.Info, "l", "m")
		r.enqueue(p, 1, 2)
	}
	r.enqueueForeign("logs.etl.w2", "foreign")
	r.commitNext()
	c := &r.table.noFile
	c.compact(nil, func(job string) bool { return job == running })
	if got := c.ofJob(&layout.Job{ID: running}); got != 5 || len(c.byRun)+len(c.byJob) != 2 {
		t.Errorf("got %d from %+v, want 5 from two entries", got, c)
	}
}
