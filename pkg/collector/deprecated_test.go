package collector

import (
	"errors"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type closingHandler struct{ testutil.Buffer }

func (h *closingHandler) Handle(records Lines) error { _, err := h.Write(records); return err }
func (h *closingHandler) Close() error               { return h.Handle(Lines("closed")) }

func TestDeprecatedAPIStillWorks(t *testing.T) {
	h := &closingHandler{}
	c := startServer(t).start(t, Config{Dir: t.TempDir(), Extra: []UserHandler{{Name: "h", Handler: h, Queue: 1 << 20}}})
	if err := c.Reopen(t.Context()); err != nil || !c.Synced().IsZero() {
		t.Errorf("reopen: got %v; synced: %v; want no error and the zero time", err, c.Synced())
	}
	closeNow(t, c)
	if err := c.Reopen(t.Context()); !errors.Is(err, ErrClosed) || !strings.HasSuffix(h.String(), "}\nclosed") {
		t.Errorf(`Reopen returned %v and the handler got %q, want ErrClosed, and "closed" after the last record`,
			err, h)
	}
	spec, err := ParseHandler("json://logs/a.jsonl?rotate=1MiB&keep=2&compress=zstd")
	if err != nil || spec.Kind != KindJSON || spec.Path != "logs/a.jsonl" || spec.Rotate != 1<<20 || spec.Keep != 2 || spec.Compress != "zstd" {
		t.Errorf("got %+v, %v; want a JSON handler for logs/a.jsonl with Rotate 1 MiB, Keep 2 and zstd", spec, err)
	}
}
