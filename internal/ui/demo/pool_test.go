//go:build unix

package demo

import (
	"io"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type noDisplay struct{ io.Writer }

func (noDisplay) Show(...string) {}

func TestWorkerKilledAtStartupIsReplaced(t *testing.T) {
	dir := t.TempDir()
	master, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}})
	testutil.Must(t, err)
	const script = `mkdir "$0" 2>/dev/null && kill -TERM $$; echo '{"done":true}'`
	job := Job{Trials: 1, Workers: 1, Dir: dir, Program: []string{"sh", "-c", script, filepath.Join(t.TempDir(), "once")}}
	if s, err := job.Run(t.Context(), master, noDisplay{io.Discard}); err != nil || s.Trials != 1 {
		t.Errorf("%+v, %v; want the trial done by a second process", s, err)
	}
}
