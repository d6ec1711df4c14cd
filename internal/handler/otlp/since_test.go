package otlp

import (
	"maps"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
)

func TestSinceExcludesOnlyOldRecordsOfTheFirstStart(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.write(1, "job started")
		r.stage("w1", ago(8*day), 100, "old")
		r.stage("w1", ago(6*day), 1, "at the limit")
		r.stage("w1", ago(8*day), 1, "old")
		r.since = ago(6 * day)
		r.respondAlways(down)
		r.runJob()
		r.wantLogged("unsent=2 ")

		r.stage("w1", ago(8*day), 1, "arrived late")
		advanceTime(day)
		r.since = time.Now()
		r.respondAlways(reply{})
		r.runJob()
		if want := map[int]int{1: 1, 102: 1, 104: 1}; !maps.Equal(r.stored, want) || r.Stats().Refused > 0 {
			t.Errorf("got %v and %+v, want %v and none refused", r.stored, r.Stats(), want)
		}
	})
}

// Without a journal, the collector learns where the log ended only at its first commit.
func TestSinceAppliesToALogWithoutAJournal(t *testing.T) {
	withStoppedRig(t, func(r *rig) {
		r.stage("w1", ago(8*day), 3, "old")
		r.commit()
		r.first = r.cursor
		r.cursor = layout.Cursor{}
		r.since = ago(6 * day)
		r.start()
		r.stage("w1", ago(8*day), 1, "arrived late")
		r.commit()
		r.stop()
		r.wantStored(3, 1)
	})
}

func TestExistingCursorWinsOverSince(t *testing.T) {
	for name, earlier := range map[string]func(*rig){
		"advanced":         func(r *rig) { r.write(1, "sent"); r.runJob() },
		"at the beginning": func(r *rig) { r.runJob() },
		"damaged":          func(r *rig) { r.writeFile("state", []byte("{")) },
	} {
		t.Run(name, func(t *testing.T) {
			withStoppedRig(t, func(r *rig) {
				earlier(r)
				r.stage("w1", ago(8*day), 3, "unsent")
				r.since = time.Now()
				r.runJob()
				r.wantStored(0, 1)
			})
		})
	}
}
