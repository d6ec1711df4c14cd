package pymodule

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/internal/query/readahead"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// errModuleLeft ends a read whose last batch will not be acknowledged. That is no failure.
var errModuleLeft = errors.New("the module has left its loop")

// A batchWriter backs logbraid.read_batches. It takes no record from the consumer while the module handles a batch,
// because a commit covers everything that was taken.
type batchWriter struct {
	options *readOptions
	log     *consumer.Consumer
	records *recordWriter
	window  *readahead.Window // counts batches

	// The current batch.
	begun bool        // it has a record or a gap
	count int         // its records
	timer *time.Timer // ends it; nil if the read does not follow the log
}

// writeAll writes batches until the log or ctx ends. After an error, the current batch is not committed.
func (b *batchWriter) writeAll(ctx context.Context) error {
	for ctx.Err() == nil {
		atEnd, err := b.writeFullBatches(ctx)
		if err == nil {
			err = b.finishBatch(ctx)
		}
		if errors.Is(err, errModuleLeft) {
			return nil
		} else if err != nil || atEnd {
			return err
		}
	}
	return nil
}

// writeFullBatches runs one loop over the consumer, until a partial batch has waited long enough or the log ends. Full
// batches do not end the loop, since the next one would have to reopen a file, and perhaps decompress it again.
func (b *batchWriter) writeFullBatches(ctx context.Context) (atEnd bool, err error) {
	ctx, endLoop := context.WithCancel(ctx)
	defer endLoop()
	follows := b.options.Follow || b.options.overNATS
	begin := func() {
		if !b.begun && follows {
			b.timer = time.AfterFunc(b.options.batchWait, endLoop)
		}
		b.begun = true
	}
	for rec, readErr := range b.log.Records(ctx) {
		if err := b.records.write(rec, readErr, begin); err != nil {
			return false, err
		}
		if readErr == nil {
			b.count++
		}
		if b.count < b.options.batchSize {
			continue
		}
		if err := b.finishBatch(ctx); err != nil {
			return false, err
		}
	}
	return ctx.Err() == nil, nil
}

// finishBatch ends the current batch, waits until the module has handled it, and commits it.
func (b *batchWriter) finishBatch(ctx context.Context) error {
	if !b.begun {
		return nil
	}
	if b.timer != nil {
		b.timer.Stop()
	}
	b.begun = false
	b.count = 0
	b.window.Send()
	b.records.out.writeNote("batch", "")
	if b.window.Wait() > 0 {
		return errModuleLeft
	}
	if !b.options.ManualCommit {
		return nil
	}
	// The batch is stored, so commit it even if the read has been interrupted since. Commit has its own timeout.
	if err := b.log.Commit(context.WithoutCancel(ctx)); err != nil {
		b.options.Diagnostics.Warn("batch not committed; its records may be repeated", "error", err)
	}
	return nil
}
