package collector

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestCatchUpIgnoresOtherSubjects(t *testing.T) {
	t.Parallel()
	r := newStreamRig(t)
	config := jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>", "orders.>"}, Discard: jetstream.DiscardNew}
	config.Metadata = map[string]string{"made-by": "logbraid"}
	testutil.Must(t, r.createStream(config))
	fs := newFaultFS()
	r.cfg.fs = fs
	r.put("orders.new", "", []byte("1"))
	c := r.collector()
	testutil.Must(t, c.CatchUp(testutil.Context(t)))

	fs.failWith(syscall.EIO)
	p := r.publisher(t, "etl", "w1")
	p.log(10, record.Info, "l", "a")
	r.batch(p, 1, 10)
	r.put("orders.new", "", []byte("2"))
	short, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := c.CatchUp(short); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v while a batch is unwritten, want the context's error", err)
	}
	fs.repair()
	testutil.Must(t, c.CatchUp(testutil.Context(t)))
	r.checkComplete(p, 10)
}

func TestCatchUpAfterCloseDoesNotWait(t *testing.T) {
	t.Parallel()
	for _, delivery := range []string{DeliveryDirect, DeliveryStream} {
		r := newStreamRig(t)
		r.cfg.Delivery = delivery
		c := r.collector()
		closeNow(t, c)
		ctx := testutil.Context(t)
		err := c.CatchUp(ctx)
		if wantErr := r.cfg.Delivery == DeliveryStream; (err != nil) != wantErr || ctx.Err() != nil {
			t.Errorf("%s: got %v, want an error: %v, before the context ends", r.cfg.Delivery, err, wantErr)
		}
	}
}
