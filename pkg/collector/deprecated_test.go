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
		t.Errorf("reopen: %v; synced: %v", err, c.Synced())
	}
	closeNow(t, c)
	if err := c.Reopen(t.Context()); !errors.Is(err, ErrClosed) || !strings.HasSuffix(h.String(), "}\nclosed") {
		t.Errorf("reopen: %v; the handler got %s", err, h)
	}
	spec, err := ParseHandler("json://logs/a.jsonl?rotate=1MiB&keep=2&compress=zstd")
	if err != nil || spec.Kind != KindJSON || spec.Path != "logs/a.jsonl" || spec.Rotate != 1<<20 || spec.Keep != 2 || spec.Compress != "zstd" {
		t.Errorf("%+v, %v", spec, err)
	}
}
