package consumer

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestTrackerSplitsForeignBatchesAndRejectsServerReplies(t *testing.T) {
	var got []string
	tracker := newTracker("logs", record.Filter{}, false, func(p item) {
		var r struct{ Msg, Worker string }
		if p.gap != nil {
			r.Msg = "rejected"
		} else if err := json.Unmarshal(p.lines, &r); err != nil || r.Worker != "n1" {
			t.Errorf("%s: %v", p.lines, err)
		}
		got = append(got, r.Msg)
	})
	for _, payload := range []string{"{\"msg\":\"a\"}\n{\"msg\":\"b\"}\n", `[{"msg":"c"},{"msg":"d"}]`, `{"stream":"LOGS","seq":1}`} {
		tracker.process(messageOf("logs.web.n1", nil, []byte(payload), time.Now()))
	}
	if want := []string{"a", "b", "c", "d", "rejected"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
