package wire

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestLongTaskAnswerIsSplit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		size, whole := 1024+random.IntN(4000), TaskAnswer{ID: NewRunID(), FromRelay: true, UnlistedCount: 3}
		for pid := range random.IntN(40) {
			whole.Tasks = append(whole.Tasks, Task{PID: pid, Fields: fmt.Appendf(nil, `{"s":%q}`, strings.Repeat("x", random.IntN(500)))})
		}
		want := whole.Tasks
		whole.Tasks = append(whole.Tasks, Task{Fields: fmt.Appendf(nil, `{"s":%q}`, strings.Repeat("x", size))})
		var got []Task
		for _, header := range whole.Encode(size) {
			part, ok := ParseTaskAnswer(header)
			counts := [3]int{part.Offset, part.Total, part.UnlistedCount}
			if !ok || len(header) > size || counts != [3]int{len(got), len(want), 4} {
				t.Fatalf("%d of %d bytes, valid %v: %v", len(header), size, ok, counts)
			}
			got = append(got, part.Tasks...)
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("%d tasks, want %d", len(got), len(want))
		}
	}
}

func TestInvalidTaskAnswers(t *testing.T) {
	for _, text := range []string{
		`[]`, `{"more":-1}`, `{"total":10001}`, `{"total":1,"offset":1,"tasks":[{"fields":{}}]}`,
		`{"total":1,"tasks":[{}]}`, `{"total":1,"tasks":[{"fields":7}]}`,
	} {
		if _, ok := ParseTaskAnswer(base64.StdEncoding.EncodeToString([]byte(text))); ok {
			t.Errorf("%s is accepted", text)
		}
	}
}

func TestMergeTasks(t *testing.T) {
	task := func(run string, age float64) Task {
		return Task{Run: run, PID: 1, Started: time.Unix(100-int64(age), 0), Age: age, Fields: []byte("{}")}
	}
	all := MergeTasks(
		TaskList{Tasks: []Task{{Run: "old"}, task("worker", 1), task("worker", 1)}, More: map[string]int{"a/w": 2}}, // a coarse clock
		TaskList{Tasks: []Task{{Run: "other"}, task("relay", 1), task("relay", 9)}, More: map[string]int{"a/w": 2}},
	)
	var runs []string
	for _, each := range all.Tasks {
		runs = append(runs, each.Run)
	}
	all.Truncate(4)
	if got := fmt.Sprint(runs, all.Unlisted()); got != "[relay worker worker old other] 3" {
		t.Error(got)
	}
}
