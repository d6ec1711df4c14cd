package commands

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
)

func TestTaskFilter(t *testing.T) {
	for _, c := range []struct{ fields, passes, fails string }{
		{`{"trial":17}`, "trial=17 worker=gpu* app=etl pid=7", "trial=1"},
		{`{}`, "age>10m age<601", "age>11m"},
		{`{"age":30,"pid":1}`, "age=30 pid=1 logbraid_age>10m logbraid_pid=7", "age>10m"},
		{`{"url":"/a?b\u0026c","db":{"table":"t"}}`, `"b&c" url="/a?b&c" db.table=t`, "nothing"},
		{`{"city":"K\u00f6ln"}`, `city=Köln köln`, "nothing"},
	} {
		line := taskAsRecord(wire.Task{App: "etl", Worker: "gpu1", Run: "R", PID: 7, Started: time.Now(), Age: 600.5, Fields: []byte(c.fields)})
		for _, text := range []string{c.passes, c.fails} {
			f, err := filter.Spec{Filters: []string{text}}.Parse(time.Now())
			if err != nil || filter.NewMatcher(f).Match(line) != (text == c.passes) {
				t.Errorf("wrong result of %s for %s (%v)", text, line, err)
			}
		}
	}
}
