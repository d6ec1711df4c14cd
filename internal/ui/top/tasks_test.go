package top

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/format/wire"
)

func TestOldestTasksAreShown(t *testing.T) {
	s := &topScreen{width: 100, height: 24}
	screen := func() string {
		lines, _ := s.renderOverview()
		return ansi.Strip(strings.Join(lines, "\n"))
	}
	if strings.Contains(screen(), "tasks") {
		t.Errorf("a section without tasks:\n%s", screen())
	}
	s.Update(tasksReply{list: control.TaskList{TaskList: wire.TaskList{
		Tasks: []wire.Task{{App: "etl", Worker: "w1", PID: 7, Started: time.Now(), Age: 61.2, Fields: []byte(`{"trial":17}`)}},
		More:  map[string]int{"etl/w1": 2}, Unanswered: []string{"etl/w2"},
	}}})
	if !regexp.MustCompile(`tasks: 3 open.*\netl/w1 +1m1s  pid 7  trial=17\n.*no answer from etl/w2`).MatchString(screen()) {
		t.Error(screen())
	}
}
