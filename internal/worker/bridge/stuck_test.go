package bridge

import (
	"fmt"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }

func TestStuckTaskIsReportedOnce(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(1000+second, 0) }
	first := task.Task{ID: 1, Start: at(0), Fields: []byte(`{}`)}
	ageless := task.Task{ID: 2, Fields: []byte(`{}`)}
	samePID := task.Task{ID: 1, Start: at(600), Fields: []byte(`{}`)}
	var d StuckDetector
	for _, step := range []struct {
		second int64
		open   []task.Task
		want   string
	}{
		{9, []task.Task{first, ageless}, "[]"},
		{10, []task.Task{first, ageless}, "[[pid=7 logbraid_age_ms=10000]]"},
		{11, nil, "[]"}, // a failed read
		{12, []task.Task{first}, "[]"},
		{599, []task.Task{first}, "[]"},
		{611, []task.Task{samePID}, "[[pid=7 logbraid_age_ms=11000]]"},
		{999, nil, "[]"},
	} {
		if got := fmt.Sprint(d.Check(map[int]task.Table{7: {Open: step.open}}, 10*time.Second, at(step.second))); got != step.want {
			t.Errorf("after %d s: %s, want %s", step.second, got, step.want)
		}
	}
	if len(d.lastSeen) > 0 {
		t.Errorf("finished tasks are remembered: %v", d.lastSeen)
	}
}
