package consumer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/readahead"
	"github.com/logbraid/logbraid/pkg/record"
)

var (
	errClosed = errors.New("consumer is closed")
	errBusy   = errors.New("consumer is already being read: only one loop may run at a time")
)

// A source delivers items in order. next is called by one reader at a time; close by any goroutine, and then next
// returns errClosed when it has nothing more.
type source interface {
	next(ctx context.Context) (item, error)
	close()
}

// A Consumer reads the records of a log. Get one from [Start], loop over [Consumer.Records], and call [Consumer.Close]
// at the end.
//
// Its methods are safe for concurrent use, but only one loop over Records may run at a time. Call Commit only from that
// loop, or while no loop runs.
type Consumer struct {
	source source        // over NATS
	stream *streamSource // source, in stream delivery
	dir    *dirReader    // or from files
	closed atomic.Bool
	busy   atomic.Bool

	canCommit bool

	// readMu is held by the loop, except while its body runs, and by Commit.
	readMu   sync.Mutex
	matcher  *filter.Matcher
	parser   *parser
	current  item // what is left of the current item
	feedback feedbackWarner

	rejectedLines, matchedLines uint64 // by matcher

	window *readahead.Window // nil unless the loop reads a stream ahead of another process
}

// Start opens a consumer. If cfg is invalid, the error matches [ErrInvalidConfig], and lists every problem.
//
// If [Config.Dir] is set, the consumer reads that directory. A directory without a log gives [ErrNoLog], unless you set
// [Config.Follow].
//
// If Dir is empty, Start connects to NATS. The consumer then receives the records that are published from that moment
// on. For earlier records, see [Config.Since].
//
// Start waits for the server and the stream until ctx ends, and retries even if the password is refused. So give ctx a
// deadline. The error then says why Start was waiting. ctx has no effect after Start returns.
//
// While Start retries, it reports each problem to [Config.Diagnostics].
func Start(ctx context.Context, cfg Config) (*Consumer, error) {
	cfg = cfg.withDefaults()
	warner := newFeedbackWarner(ctx, cfg)
	if err := cfg.problems().Err(); err != nil {
		return nil, err
	}
	if cfg.Dir != "" {
		d, err := newDirReader(cfg, readahead.FromContext(ctx))
		if err != nil {
			return nil, err
		}
		d.feedback = warner
		return &Consumer{dir: d, canCommit: cfg.canCommit()}, nil
	}
	c := &Consumer{canCommit: cfg.canCommit(), parser: newParser(), feedback: warner}
	var err error
	if cfg.Delivery == "stream" {
		c.stream, err = newStreamSource(ctx, cfg)
		c.source = c.stream
		if c.canCommit { // a live reader has no reason to wait for the receiver
			c.window = readahead.FromContext(ctx)
		}
	} else {
		c.source, err = newDirectSource(ctx, cfg)
	}
	if err != nil {
		return nil, err
	}
	if c.stream != nil {
		cfg.Since = c.stream.since
	}
	c.matcher = newMatcher(cfg)
	return c, nil
}

// Records returns an iterator over the records:
//
//	for rec, err := range c.Records(ctx) { ... }
//
// An error comes with an empty record. A [*Gap] reports missing records, and the loop goes on. After any other error
// the iterator stops, so "continue" is always safe.
//
// The loop ends at the end of [Config.Dir], unless you set [Config.Follow]. Over NATS it keeps waiting, even after the
// master has closed. To stop when a job ends, set Dir, Job and [Config.UntilEnd].
//
// If ctx ends before the end of Dir, or of the job with UntilEnd, the loop yields an error that matches ctx.Err(). If you set
// Follow, and over NATS, the end of ctx is the usual way to stop, and gives no error. Neither does Close.
//
// If you leave the loop early, the next call resumes at the next record. Resuming can be slow, so prefer one long loop.
//
// Records stay valid after the loop. A record's Line may keep a large buffer alive, so clone Line if memory matters.
func (c *Consumer) Records(ctx context.Context) iter.Seq2[record.Record, error] {
	// Resuming within a compressed file is slow, because each call decompresses that file from its start.
	return func(yield func(record.Record, error) bool) {
		if !c.busy.CompareAndSwap(false, true) {
			yield(record.Record{}, errBusy)
			return
		}
		defer c.busy.Store(false)
		if c.closed.Load() {
			yield(record.Record{}, errClosed)
			return
		}
		c.readMu.Lock()
		defer c.readMu.Unlock()
		yield = c.unlockingYield(yield)
		if c.dir != nil {
			c.dir.records(ctx, yield)
		} else {
			c.sourceRecords(ctx, yield)
		}
	}
}

// sourceRecords yields what arrives over NATS, item by item.
//
// A record's Line shares the memory of its message, unless the filter passes at most one record in five.
func (c *Consumer) sourceRecords(ctx context.Context, yield func(record.Record, error) bool) {
	if c.stream != nil {
		defer c.stream.saveAtLoopEnd()
	}
	yieldItem := c.yieldCurrent
	if c.window != nil {
		yieldItem = c.yieldAhead
	}
	for yieldItem(ctx, yield) {
		next, err := c.source.next(ctx)
		if err != nil {
			if ctx.Err() == nil && !c.closed.Load() {
				yield(record.Record{}, err)
			}
			return
		}
		c.current = next
		if next.gap != nil && !yield(record.Record{}, next.gap) {
			return
		}
	}
}

// yieldCurrent yields the matching records that are left of the current item, and the gaps between them. It reports
// whether the loop continues.
func (c *Consumer) yieldCurrent(ctx context.Context, yield func(record.Record, error) bool) bool {
	for c.current.gap == nil && len(c.current.lines) > 0 {
		c.markHandled()
		if ctx.Err() != nil || c.closed.Load() {
			return false
		}
		line, gap := c.nextLine()
		if gap != nil {
			if !yield(record.Record{}, gap) {
				return false
			}
			continue
		}
		if !c.matcher.Match(line) || c.feedback.Skips(line) {
			c.rejectedLines++
			continue
		}
		c.feedback.check(ctx, line)
		rec, err := c.parser.parse(c.detach(line))
		if err != nil {
			err = &Gap{Identity: c.current.run.id, Err: err}
		}
		if !yield(rec, err) {
			return false
		}
	}
	c.markHandled()
	return true
}

// detach counts a matching line, and copies it if the filter passes at most one line in five. A kept record would
// otherwise hold its whole message. Copying every line would slow a reader by more than a tenth.
func (c *Consumer) detach(line []byte) []byte {
	c.matchedLines++
	if c.rejectedLines < 4*c.matchedLines {
		return line
	}
	return bytes.Clone(line)
}

// markHandled counts what the loop has passed as handled. With a window, the receiver decides that.
func (c *Consumer) markHandled() {
	if c.stream != nil && c.stream.itemProgress.autosaves && c.window == nil {
		c.stream.itemProgress.markHandled(c.current.position())
	}
}

// unlockingYield returns a yield in which Commit may be called.
func (c *Consumer) unlockingYield(yield func(record.Record, error) bool) func(record.Record, error) bool {
	return func(rec record.Record, err error) bool {
		if c.stream != nil {
			c.stream.markYielded()
		} else if c.dir != nil && c.dir.cfg.ManualCommit {
			c.dir.checkpoint.hasUncommitted.Store(true)
		}
		c.readMu.Unlock()
		defer c.readMu.Lock()
		return yield(rec, err)
	}
}

// Commit marks everything yielded so far as handled, including the current record, and saves the checkpoint of a
// Durable consumer. Call it in the body of the loop or between two loops, once the records are stored; see
// [Config.ManualCommit]. If it fails, the loop can continue, but the records may be yielded again after a restart.
//
// In a Group it acknowledges this member's messages. One that is only partly yielded may go whole to another member
// if this one ends.
func (c *Consumer) Commit(ctx context.Context) (err error) {
	if !c.canCommit {
		return errors.New("commit: Config.Durable is not set, nor Group in stream delivery")
	}
	if !c.readMu.TryLock() {
		return errors.New("commit: a loop is running concurrently; commit in its body, or between two loops")
	}
	defer c.readMu.Unlock()
	switch {
	case c.closed.Load():
		err = errClosed
	case c.dir != nil:
		err = c.dir.commit()
	default:
		err = c.stream.commit(ctx, c.current.position())
	}
	if err != nil {
		return fmt.Errorf("commit: %w", natsconn.ExplainDisconnected(err))
	}
	return nil
}

// nextLine takes the next line of the item, or the gap before it.
func (c *Consumer) nextLine() ([]byte, *Gap) {
	end := bytes.IndexByte(c.current.lines, '\n')
	line := c.current.lines[:end:end]
	if c.current.run.id.Run != "" {
		seq, _, _ := jsonline.ScanSeq(line)
		before := c.current.prevSeq
		c.current.prevSeq = seq
		if missing := seq - before - 1; missing > 0 {
			c.current.prevSeq = seq - 1
			return nil, &Gap{Identity: c.current.run.id, First: before + 1, Last: seq - 1, Dropped: missing}
		}
	}
	c.current.lines = c.current.lines[end+1:]
	return line, nil
}

// Close ends the loop and closes the connection. Calling it again does nothing.
//
// A consumer with [Config.Durable] saves its position, so that it can resume there. The record at which you left the
// loop does not count as handled, so a restart repeats that record. To avoid the repeat, call [Consumer.Commit] before
// Close. With [Config.ManualCommit], a restart repeats every record since your last Commit.
//
// If the consumer reads a stream as a member of a [Config.Group], the other members get the records that it has not
// handled.
func (c *Consumer) Close() error {
	switch {
	case !c.closed.CompareAndSwap(false, true):
	case c.dir != nil:
		return c.dir.close()
	default:
		c.source.close()
	}
	return nil
}

// A Gap reports that records are missing, for example because their log file was deleted or the connection was lost.
// [Consumer.Records] yields it as an error where the records would have been, and then continues. Use errors.As to
// recognize it.
//
// Missed and Dropped count the missing records. If the loss cannot be counted, Err describes it. The counts may include
// records that your filter would have left out anyway.
//
// The manual describes [the causes of gaps], and some [losses that may give no gap].
//
// [the causes of gaps]: https://github.com/logbraid/logbraid/blob/main/docs/reference/consumers.md#gaps
// [losses that may give no gap]: https://github.com/logbraid/logbraid/blob/main/docs/reference/consumers.md#losses-that-may-give-no-gap
type Gap struct {
	// Identity names the worker whose records are missing, if that is known. Its Run is empty for the records of a
	// plain NATS client, which have no sequence numbers.
	record.Identity
	// First and Last are the range of sequence numbers ([record.Record.Seq]) that contains the missing records.
	First, Last uint64

	// Missed counts records that reached the log, but not this consumer. In a directory, the usual cause is a deleted
	// or damaged file. Over NATS, the consumer was too slow or not connected, or the stream had removed the records;
	// the log files then still have them.
	Missed uint64
	// Dropped counts records that never reached the log, usually because their worker's buffer was full. Over NATS, it
	// counts only the drops that the worker has reported.
	Dropped uint64

	// Err describes a loss whose size is unknown: the connection was down for a while, or a message failed validation.
	// A later Gap may count the same records, once their worker's next record arrives. In a directory, a Gap with a
	// count can have an Err too, which gives the cause.
	Err error
}

func (g *Gap) Error() string {
	if g.Err != nil {
		return g.Err.Error()
	}
	who := g.App + "/" + g.Worker
	if g.Run != "" {
		who += fmt.Sprintf(" (run %s, seq %d to %d)", g.Run, g.First, g.Last)
	}
	switch {
	case g.Dropped == 0:
		return fmt.Sprintf("%s of %s did not reach this consumer", english.Count(g.Missed, "record", "records"), who)
	case g.Missed == 0:
		return fmt.Sprintf("%s of %s %s publisher", english.Count(g.Dropped, "record", "records"), who,
			english.Plural(g.Dropped, "was dropped by its", "were dropped by their"))
	}
	return fmt.Sprintf("%s of %s did not reach this consumer, %s publisher", english.Count(g.Missed, "record", "records"), who,
		english.Count(g.Dropped, "more was dropped by its", "more were dropped by their"))
}

// Unwrap returns Err.
func (g *Gap) Unwrap() error { return g.Err }
