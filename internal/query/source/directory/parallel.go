package directory

import (
	"cmp"
	"context"
	"math"
	"os"
	"runtime"
	"sync"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
)

const (
	taskSize         = 1 << 20
	maxSearchWorkers = 8
	// tasksAhead is how many tasks per worker may be queued. Their matches bound the memory of a search.
	tasksAhead = 4
)

// A pool searches ranges of a file on all processors, and flushes their batches in file order. Each worker reads its own
// range, since that copy is most of the work of a search. Only a compressed file is read by the reader's goroutine.
type pool struct {
	out     *reader
	workers []*searchWorker
	todo    chan *searchTask // nil if the workers are not running
	running sync.WaitGroup
	queue   []*searchTask // oldest first
	free    []*searchTask
}

type searchWorker struct {
	searcher
	lines *logfile.LineReader
}

// A searchTask is a range of whole lines to search: a range of file or, if file is nil, text.
type searchTask struct {
	file     *os.File
	from, to int64
	text     []byte

	done    sync.WaitGroup // the worker owns the fields below until done
	results source.Batch
	losses  *lossFinder
	skipped source.SkipCounts
	err     error
}

// lastBytes returns text with which the task's range ends.
func (t *searchTask) lastBytes() []byte {
	if t.file == nil {
		return t.text
	}
	return logfile.ReadBytesBefore(t.file, t.to)
}

// preparePool reports whether to search the next chunk in parallel, and creates the pool if needed. A small log is not worth it,
// and a follower leaves the processors to the writer.
func (r *reader) preparePool() bool {
	serial := r.Wait != nil || r.Throttled || r.Serial
	needsContext := r.ContextRecords > 0 || r.Ref.Seq > 0
	if r.bytesRead < taskSize || serial || needsContext {
		return false
	}
	if r.pool == nil {
		r.pool = newPool(r)
	}
	return true
}

func newPool(s *reader) *pool {
	p := &pool{out: s}
	for range min(runtime.GOMAXPROCS(0), maxSearchWorkers) {
		w := &searchWorker{scanner: filter.NewScanner(s.Filter), matcher: filter.NewMatcher(s.Filter)}
		w.lines = logfile.NewLineReader()
		p.workers = append(p.workers, w)
	}
	return p
}

// searchParallel submits the next lines of a file that start before end to the pool.
func (r *reader) searchParallel(ctx context.Context, l *logfile.LineReader, end int64) (err error) {
	end = min(end, l.Offset()+taskSize)
	if end <= l.Offset() {
		return nil
	}
	t := r.pool.newTask()
	if l.Compressed() {
		err = l.EachBlock(ctx, end, func(block []byte) error {
			t.text = append(t.text, block...)
			t.to = l.Offset()
			l.MoveSkippedTo(&t.skipped)
			return nil
		})
		return cmp.Or(r.pool.submit(ctx, t), err)
	}
	if to, ok := l.NextLineStart(end); ok {
		t.file, t.from, t.to = l.File(), l.Offset(), to
		l.MoveSkippedTo(&t.skipped)
		l.SetRange(to, math.MaxInt64)
		return r.pool.submit(ctx, t)
	}
	if err := r.pool.flush(); err != nil {
		return err
	}
	r.pool.free = append(r.pool.free, t)
	return r.searchChunk(ctx, l, end) // the end of the file, which may grow or lack its newline
}

func (p *pool) submit(ctx context.Context, t *searchTask) error {
	if p.todo == nil {
		todo := make(chan *searchTask, tasksAhead*len(p.workers))
		for _, w := range p.workers {
			p.running.Go(func() {
				for t := range todo {
					panicErr := guard.Run(func() { t.err = w.do(ctx, t) })
					t.err = cmp.Or(panicErr, t.err)
					t.done.Done()
				}
			})
		}
		p.todo = todo
	}
	t.done.Add(1)
	p.queue = append(p.queue, t)
	p.todo <- t
	if len(p.queue) < cap(p.todo) {
		return nil
	}
	return p.flushOldest()
}

// stop ends the workers and discards the tasks that were not flushed.
func (p *pool) stop() {
	if p != nil && p.todo != nil {
		close(p.todo)
		p.running.Wait()
		p.todo, p.queue = nil, nil
	}
}

func (p *pool) newTask() *searchTask {
	if len(p.free) == 0 {
		t := &searchTask{results: p.out.MakeBatch()}
		if p.out.losses != nil {
			t.losses = p.out.losses.of.newFinder()
		}
		return t
	}
	t := p.free[len(p.free)-1]
	p.free, t.file, t.text = p.free[:len(p.free)-1], nil, t.text[:0]
	return t
}

func (w *searchWorker) do(ctx context.Context, t *searchTask) error {
	search := func(block []byte) error {
		w.search(block, t.results, &t.skipped)
		t.losses.search(block)
		return nil
	}
	if t.file == nil {
		return search(t.text)
	}
	defer w.lines.MoveSkippedTo(&t.skipped)
	w.lines.Reset(t.file, t.from, t.to)
	if err := w.lines.EachBlock(ctx, t.to, search); err != logfile.ErrEndOfText { // ErrEndOfText means that the file was truncated
		return err
	}
	return nil
}

// flushOldest waits for the oldest task and delivers its matches. After an error it discards the later tasks.
func (p *pool) flushOldest() error {
	t := p.queue[0]
	t.done.Wait()
	p.queue, p.free = p.queue[1:], append(p.free, t)
	p.out.Skipped.MoveFrom(&t.skipped)
	t.losses.flush()
	err := cmp.Or(t.results.Flush(), t.err)
	if err == nil && p.out.Mark != nil {
		err = p.out.markAfter(t.lastBytes(), t.to)
	}
	if err != nil {
		p.stop()
	}
	return err
}

// flush waits for all tasks and delivers their matches. It does nothing on a nil pool.
func (p *pool) flush() error {
	for p != nil && len(p.queue) > 0 {
		if err := p.flushOldest(); err != nil {
			return err
		}
	}
	return nil
}
