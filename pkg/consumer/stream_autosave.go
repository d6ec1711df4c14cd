package consumer

import (
	"math/bits"
	"time"
)

// A program may exit without Close, and before the periodic checkpoint. So a reader without ManualCommit also saves its
// position when a loop ends, and after its first messages.

// earlySaveBudget limits the wait for those early saves. A distant reader makes only the first.
const earlySaveBudget = 50 * time.Millisecond

type autosave struct {
	finishedMessages uint64
	earlySaveTime    time.Duration
	isDue            bool      // a message was finished, or a gap yielded, since the last save
	partialSavedAt   time.Time // when the end of a loop last saved a position within a message
}

// saveEarly counts a finished message, and saves after message 1, 2, 4 and so on. Without that, a program that always
// exits within a second would never advance.
func (s *streamSource) saveEarly() {
	a := &s.autosave
	a.isDue = true
	a.finishedMessages++
	if bits.OnesCount64(a.finishedMessages) == 1 && a.earlySaveTime < earlySaveBudget {
		began := time.Now()
		s.saveHandled()
		a.earlySaveTime += time.Since(began)
	}
}

// saveAtLoopEnd is saveHandled, also for a loop that has not finished a message. It waits for such a save only once in
// checkpointEvery, so that short loops do not cost a round trip each.
func (s *streamSource) saveAtLoopEnd() {
	a := &s.autosave
	if s.current != nil && s.itemProgress.toSave().seq > 0 && time.Since(a.partialSavedAt) >= checkpointEvery {
		a.isDue = true
		defer func() { a.partialSavedAt = time.Now() }()
	}
	s.saveHandled()
}

// saveHandled waits until the server knows what the reader has handled. After a failure, the next checkpoint and Close
// try again.
func (s *streamSource) saveHandled() {
	if s.cfg.ManualCommit || !s.autosave.isDue || !s.nc.IsConnected() {
		return
	}
	s.autosave.isDue = false
	if s.cfg.Group != "" { // its acknowledgements may still be in the connection's buffer
		_ = s.nc.FlushTimeout(time.Second)
		return
	}
	for _, f := range s.allFeeds() {
		if f.kind() == durableReader {
			f.markCommitted(runSeq{})
			_ = f.saveCommit(s.ctx)
		}
	}
}
