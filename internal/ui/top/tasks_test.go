package top

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/format/wire"
)

func TestOldestTasksAreShown(t *testing.T) {
	s, terminal := &topScreen{}, simulatedTerminal(t, 100, 24)
	screen := func() string {
		s.draw(terminal)
		return contents(terminal)
	}
	if strings.Contains(screen(), "tasks") {
		t.Errorf("a section without tasks:\n%s", screen())
	}
	s.tasks = tasksReply{list: control.TaskList{TaskList: wire.TaskList{
		Tasks: []wire.Task{{App: "etl", Worker: "w1", PID: 7, Started: time.Now(), Age: 61.2, Fields: []byte(`{"trial":17}`)}},
		More:  map[string]int{"etl/w1": 2}, Unanswered: []string{"etl/w2"},
	}}}
	if !regexp.MustCompile(`tasks: 3 open.*\netl/w1 +1m1s  pid 7  trial=17\n.*no answer from etl/w2`).MatchString(screen()) {
		t.Error(screen())
	}
}
