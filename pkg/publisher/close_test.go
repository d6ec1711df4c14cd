package publisher

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"
)

func TestSecondCloseKeepsTheCause(t *testing.T) {
	p, c := newCapture(t, Config{Console: io.Discard, CloseTimeout: time.Millisecond})
	defer c.holdUntil()()
	p.Logger("").Info("never acknowledged")
	first := p.Close(t.Context())

	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	second := p.Close(ctx)
	if !errors.Is(first, context.DeadlineExceeded) || !errors.Is(second, context.DeadlineExceeded) {
		t.Errorf("got %q and then %q, want both to match context.DeadlineExceeded", first, second)
	}
}
