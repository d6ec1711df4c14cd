package publisher

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func listedTasks() (fields []string) {
	table, _ := currentTasks()
	for _, t := range table.Innermost() {
		fields = append(fields, string(t.Fields))
	}
	return fields
}

func TestDoAddsFieldsToTaskAndRecords(t *testing.T) {
	var console bytes.Buffer
	p, err := New(Config{Console: &console, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "password" {
			a.Value = slog.StringValue("***")
		}
		return a
	}})
	testutil.Must(t, err)
	defer swapDefault(p.current())()
	for want, args := range map[string][]any{
		`{"study":"a"}`:                           nil,
		`{"study":"b","trial":17}`:                {"trial", 17, "study", "b"},
		`{"study":"a","db":{"password":"***"}}`:   {"db", map[string]string{"password": "hunter2"}},
		`{"study":"a","trial":17}`:                {"input", strings.Repeat("x", 2000), "trial", 17},
		`{"study":"a","fields.msg":"two\nlines"}`: {"msg", "two\nlines"},
	} {
		console.Reset()
		err := Do(WithFields(t.Context(), "study", "a"), func(ctx context.Context) error {
			if got := listedTasks(); !slices.Equal(got, []string{want}) {
				t.Errorf("listed %s, want %s", got, want)
			}
			slog.New(p.SlogHandler()).InfoContext(ctx, "inside")
			return io.EOF
		}, args...)
		if err != io.EOF || !strings.Contains(console.String(), "study=") {
			t.Errorf("%s: returned %v and logged %q, want io.EOF and a study field", want, err, &console)
		}
	}
}

// A modelTask is a call of Do in its own goroutine. It ends by running the function that is sent to it.
type modelTask struct {
	ctx    context.Context
	fields string
	outer  *modelTask
	end    chan func() error
	ended  chan struct{}
}

func startModelTask(outer *modelTask, n int) *modelTask {
	m := &modelTask{fields: fmt.Sprintf(`{"n":%d}`, n), outer: outer, end: make(chan func() error), ended: make(chan struct{})}
	began := make(chan context.Context)
	go func() {
		defer close(m.ended)
		defer func() { _ = recover() }()
		_ = Do(outer.ctx, func(ctx context.Context) error { began <- ctx; return (<-m.end)() }, "n", n)
	}()
	m.ctx = <-began
	return m
}

func TestListedTasksAreExactlyThoseOpen(t *testing.T) {
	seed := uint64(time.Now().UnixNano())
	random := rand.New(rand.NewPCG(seed, 0))
	endings := []func() error{
		func() error { return nil },
		func() error { return errors.New("failed") },
		func() error { panic("recovered") },
		func() error { runtime.Goexit(); return nil },
		func() error { return Do(t.Context(), func(context.Context) error { panic("nested") }) },
	}
	var open []*modelTask
	for step := 0; step < 1500 || len(open) > 0; step++ {
		target := []int{5, 100, 30, 0}[min(step/500, 3)]
		if random.IntN(2*target+1) > len(open) {
			outer := &modelTask{ctx: t.Context()}
			if len(open) > 0 && random.IntN(2) == 0 {
				outer = open[random.IntN(len(open))]
			}
			open = append(open, startModelTask(outer, step))
		} else if len(open) > 0 {
			i := random.IntN(len(open))
			open[i].end <- endings[random.IntN(len(endings))]
			<-open[i].ended
			open = slices.Delete(open, i, i+1)
		}
		table, _ := currentTasks()
		listed := min(len(open), 64-len(table.Unwound)) // the oldest
		inTable := open[:listed]
		var want []string
		for _, m := range inTable {
			if !slices.ContainsFunc(inTable, func(inner *modelTask) bool { return inner.outer == m }) {
				want = append(want, m.fields)
			}
		}
		unnamed := table.OverflowCount > 0 && len(open) <= 64
		if got := listedTasks(); !slices.Equal(got, want) || table.OverflowCount != len(open)-listed || unnamed {
			t.Fatalf("seed %d, step %d: listed %s and %d more, want %s and %d more", seed, step, got, table.OverflowCount, want, len(open)-listed)
		}
	}
}

// Run it without tests: the first Do of a process decides whether there is a file.
func BenchmarkDo(b *testing.B) {
	b.Setenv(task.PathPrefixVariable, b.TempDir()+"/")
	do := func(b *testing.B) {
		for n := 0; b.Loop(); n++ {
			_ = Do(b.Context(), func(context.Context) error { return nil }, "study", "momentum", "trial", n)
		}
	}
	b.Run("Do", do)
	b.Run("Do with 10000 open", func(b *testing.B) {
		for range 10000 {
			defer ensureTasks().End(ensureTasks().begin(0, nil), true)
		}
		do(b)
	})
	b.Run("WithFields", func(b *testing.B) {
		for n := 0; b.Loop(); n++ {
			WithFields(b.Context(), "study", "momentum", "trial", n)
		}
	})
}
