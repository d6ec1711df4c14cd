package collector

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
)

var (
	sequences    = flag.Int("sequences", long.Sample(20, long.Or(60, 3000)), "random sequences that TestRandomSequencesMatchModel goes through")
	sequenceSeed = flag.Uint64("sequences.seed", long.Seed(), "seed of the first of them")
)

// TestRandomSequencesMatchModel runs the real writer, on real files, through random sequences of events: batches, resends, out-of-order
// batches, lost acknowledgements, drops, losses, foreign messages, invalid batches, failed writes, rotations and restarts. A
// model that tracks only what was logged, dropped and lost predicts the files' content.
func TestRandomSequencesMatchModel(t *testing.T) {
	t.Parallel()
	for i := range *sequences {
		seed := *sequenceSeed + uint64(i)
		if t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { newSequence(t, seed).run() }); t.Failed() {
			t.Fatalf("to repeat it: go test ./pkg/collector -run TestRandomSequencesMatchModel -sequences 1 -sequences.seed %d", seed)
		}
	}
}

// sequence is one such random sequence.
type sequence struct {
	t    *testing.T
	rand *rand.Rand
	*rig
	fs          *faultFS
	cfg         Config
	workers     []*sender
	trace       []string // the steps so far, for failure messages
	foreign     []foreignMessage
	invalidSent int // the minimum number of rejections: a message may be delivered again
}

// sender is a publisher with the model's state for it.
type sender struct {
	*publisher
	lost      map[uint64]bool // its own copy is gone
	committed uint64          // the highest seq that was ever acknowledged, even if the acknowledgement was lost
}

type foreignMessage struct {
	text      string
	mayBeLost bool // the process may have died before it was committed
}

func newSequence(t *testing.T, seed uint64) *sequence {
	s := &sequence{t: t, rand: rand.New(rand.NewPCG(seed, 7)), fs: newFaultFS()}
	s.fs.skipSync = true
	s.cfg = Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl?rotate=20KiB", "file://DIR/app.log"},
		FSync: []string{"never", "1s", "always"}[s.rand.IntN(3)], fs: s.fs}
	newRigWith(t, s.cfg).close() // a new log would count a run's missing first records as unseen, not lost
	s.rig = newRigWith(t, s.cfg)
	for i := range 1 + s.rand.IntN(3) {
		s.workers = append(s.workers, &sender{publisher: newPublisher("etl", fmt.Sprint("w", i)), lost: map[uint64]bool{}})
	}
	return s
}

func (s *sequence) run() {
	steps := []struct {
		weight int
		name   string
		do     func()
	}{
		{30, "log", s.log}, {8, "drop", s.drop}, {4, "lose", s.lose},
		{30, "send", s.send}, {10, "resend", s.resend}, {8, "ahead", s.sendOutOfOrder},
		{6, "foreign", s.sendForeign}, {4, "lie", s.sendInvalid},
		{30, "turn", s.stepWriter}, {4, "look", s.periodicCheck},
		{5, "break", s.breakDisk}, {8, "mend", s.repairDisk}, {4, "restart", s.restart},
	}
	total := 0
	for _, step := range steps {
		total += step.weight
	}
	for range 150 {
		n := s.rand.IntN(total)
		for _, step := range steps {
			if n -= step.weight; n < 0 {
				s.trace = append(s.trace, step.name)
				step.do()
				break
			}
		}
		if s.t.Failed() {
			s.t.FailNow()
		}
	}
	s.finish()
}

func (s *sequence) worker() *sender { return s.workers[s.rand.IntN(len(s.workers))] }

func (s *sequence) log() {
	s.worker().log(1+s.rand.IntN(5), record.Info, "l", strings.Repeat("x", s.rand.IntN(100)))
}

func (s *sequence) drop() { s.worker().publisher.drop(1 + s.rand.IntN(3)) }

// lose simulates a damaged buffer: a publisher loses its oldest unacknowledged records.
func (s *sequence) lose() {
	w := s.worker()
	for range 1 + s.rand.IntN(3) {
		if first, _ := w.window(); first > 0 {
			w.lost[first] = true
		}
	}
}

// window returns the range of unacknowledged records that the publisher can send; 0 if there are none.
func (w *sender) window() (first, last uint64) {
	for seq := w.acked + 1; seq <= uint64(len(w.lines)); seq++ {
		if w.lines[seq-1] != nil && !w.lost[seq] {
			if first == 0 {
				first = seq
			}
			last = seq
		}
	}
	return first, last
}

// push queues a batch whose first and last records the publisher holds. oldest is the oldest seq that it holds.
func (s *sequence) push(w *sender, first, last, oldest uint64) {
	b, payload := w.batch(first, last)
	b.Oldest = oldest
	if s.rand.IntN(4) == 0 {
		s.queue.Push(compressedMessage(w.subject, b, payload))
		return
	}
	s.queue.Push(incomingMessage(w.subject, header(b), payload))
}

func (s *sequence) send() {
	w := s.worker()
	first, last := w.window()
	if first == 0 {
		return
	}
	for upTo := first + uint64(s.rand.IntN(8)); upTo < last; upTo++ {
		if w.lines[upTo-1] != nil {
			last = upTo
			break
		}
	}
	s.push(w, first, last, first)
}

// resend sends acknowledged records and those after them, like a drainer that has not seen the acknowledgements.
func (s *sequence) resend() {
	w := s.worker()
	_, last := w.window()
	if last == 0 {
		last = w.acked
	}
	var first uint64
	for seq := last; seq > 0 && !w.lost[seq] && (last-seq < 10 || s.rand.IntN(3) > 0); seq-- {
		if w.lines[seq-1] != nil {
			first = seq
		}
	}
	if first == 0 || w.lines[last-1] == nil {
		return
	}
	oldest := first
	if window, _ := w.window(); window > 0 {
		oldest = min(first, window)
	}
	s.push(w, first, last, oldest)
}

// sendOutOfOrder sends a batch whose predecessor was not sent, or was lost in transit.
func (s *sequence) sendOutOfOrder() {
	w := s.worker()
	first, last := w.window()
	if first == last {
		return
	}
	s.push(w, last, last, first)
}

func (s *sequence) sendForeign() {
	m := foreignMessage{text: fmt.Sprintf("foreign-%d-", len(s.foreign))}
	s.foreign = append(s.foreign, m)
	s.enqueueForeign("logs.etl.stranger", m.text)
}

// sendInvalid sends a batch with a wrong checksum, or under another worker's subject.
func (s *sequence) sendInvalid() {
	w := s.worker()
	if len(w.lines) == 0 || w.lines[len(w.lines)-1] == nil {
		return
	}
	last := uint64(len(w.lines))
	b, payload := w.batch(last, last)
	subject := w.subject
	if s.rand.IntN(2) == 0 {
		b.CRC++
	} else {
		subject = "logs.etl.liar"
	}
	s.queue.Push(source.Message{Subject: subject, Reply: "reply", Header: header(b), IsBatch: true, Data: payload})
	s.invalidSent++
}

// stepWriter runs one iteration of the writer's loop.
func (s *sequence) stepWriter() {
	if s.retryTimer == nil {
		s.commitNext()
	}
	s.deliverAcks()
}

func (s *sequence) breakDisk() { s.fs.failWith([]error{syscall.ENOSPC, syscall.EIO}[s.rand.IntN(2)]) }

// repairDisk repairs the disk and lets the writer recover. Sometimes the writer retries once before the repair.
func (s *sequence) repairDisk() {
	if s.retryTimer != nil && s.rand.IntN(2) == 0 {
		s.retryCommit()
	}
	s.fs.repair()
	for s.retryTimer != nil {
		s.retryCommit()
	}
	s.deliverAcks()
}

// restart simulates a crash. Foreign messages that were not committed are not resent.
func (s *sequence) restart() {
	s.close()
	for i := range s.foreign {
		s.foreign[i].mayBeLost = true
	}
	s.fs.repair()
	cfg := s.cfg
	cfg.Handlers = slices.Clone(cfg.Handlers)
	s.rig = newRigWith(s.t, cfg)
	for _, w := range s.workers {
		got, want := uint64(0), w.committed
		if r := s.table.runs[w.id.Run]; r != nil {
			got = r.pending.lastSeq
		}
		if got < want {
			s.fail("run of %s is at %d after a restart, %d was acknowledged", w.subject, got, want)
		}
	}
}

// deliverAcks delivers the replies to the publishers, or loses them. An acknowledgement means that the records are in the files.
func (s *sequence) deliverAcks() {
	for _, a := range s.acks() {
		for _, w := range s.workers {
			if a.Run != w.id.Run {
				continue
			}
			switch a.Kind {
			case wire.AckCommitted:
				w.committed = max(w.committed, a.Seq)
				s.checkFiles()
				if s.rand.IntN(4) > 0 {
					w.acked = max(w.acked, a.Seq)
				}
			case wire.AckResend:
				if a.Seq <= w.acked || a.Seq > uint64(len(w.lines)) {
					s.fail("wants %d of %s, which has %d acknowledged", a.Seq, w.subject, w.acked)
				}
			}
		}
	}
}

// checkFiles compares the files with the model: they hold each run's committed records, in order, once, byte for byte.
func (s *sequence) checkFiles() {
	byRun := map[string][]string{}
	for line := range strings.Lines(s.readAll()) {
		tail, ok := jsonline.ScanTrailer([]byte(line))
		if !ok {
			if !strings.HasSuffix(line, "\n") && s.retryTimer != nil {
				break // half a line of a failed commit, which retryCommit could not truncate yet
			}
			s.fail("no line of ours: %q", line)
			return
		}
		byRun[string(tail.Run)] = append(byRun[string(tail.Run)], line)
	}
	for _, w := range s.workers {
		s.checkRun(w, byRun[w.id.Run])
	}
}

func (s *sequence) checkRun(w *sender, lines []string) {
	last := uint64(0)
	for _, line := range lines {
		tail, _ := jsonline.ScanTrailer([]byte(line))
		if tail.Seq <= last || tail.Seq > uint64(len(w.lines)) || line != string(w.lines[tail.Seq-1]) {
			s.fail("%s: after %d: %s", w.subject, last, line)
			return
		}
		for seq := last + 1; seq < tail.Seq; seq++ {
			if w.lines[seq-1] != nil && !w.lost[seq] {
				s.fail("%s: %d follows on %d, but %d was neither dropped nor lost", w.subject, tail.Seq, last, seq)
			}
		}
		last = tail.Seq
	}
	for seq := last + 1; seq <= w.committed; seq++ {
		if w.lines[seq-1] != nil && !w.lost[seq] {
			s.fail("%s: %d was acknowledged and is not in the file", w.subject, seq)
		}
	}
}

// finish delivers everything that remains, and also checks the counters.
func (s *sequence) finish() {
	s.trace = append(s.trace, "finish")
	s.repairDisk()
	for _, w := range s.workers {
		w.log(1, record.Info, "l", "the last")
	}
	for round := 0; ; round++ {
		s.repairDisk() // the writer may only now notice a background sync that failed before the repair
		s.stepWriter()
		open := 0
		for _, w := range s.workers {
			if first, last := w.window(); first > 0 {
				s.push(w, first, last, first)
				open++
			}
		}
		if open == 0 && s.queue.Stats().Messages == 0 {
			break
		}
		if round > 100 {
			s.fail("does not come to an end")
			return
		}
	}
	s.checkFiles()
	stats := s.stats()
	for _, w := range s.workers {
		i := slices.IndexFunc(stats.Runs, func(r RunStats) bool { return r.Run == w.id.Run })
		if i < 0 {
			s.fail("no numbers of %s", w.subject)
			return
		}
		got := stats.Runs[i].Totals
		want := Totals{Logged: uint64(len(w.lines))}
		written := s.writtenSeqs(w)
		for seq, line := range w.lines {
			switch {
			case line == nil:
				want.Dropped++
			case written[uint64(seq)+1]:
				want.Written++
			default:
				want.Lost++
			}
		}
		if got != want {
			s.fail("numbers of %s: %+v, want %+v", w.subject, got, want)
		}
	}
	s.checkForeign()
}

// writtenSeqs returns the seqs of a run that are in the files.
func (s *sequence) writtenSeqs(w *sender) map[uint64]bool {
	out := map[uint64]bool{}
	for line := range strings.Lines(s.readAll()) {
		if tail, ok := jsonline.ScanTrailer([]byte(line)); ok && string(tail.Run) == w.id.Run {
			out[tail.Seq] = true
		}
	}
	return out
}

// checkForeign checks that no foreign message is written twice, and that each is written unless the process died.
func (s *sequence) checkForeign() {
	all := s.readAll()
	for _, m := range s.foreign {
		if n := strings.Count(all, m.text); n > 1 || n == 0 && !m.mayBeLost {
			s.fail("foreign message %s is in the file %d times", m.text, n)
		}
	}
	if n := strings.Count(s.read(rejectedFileName), "\n"); n > 0 && s.invalidSent == 0 {
		s.fail("%d messages rejected:\n%s", n, s.read(rejectedFileName))
	}
}

func (s *sequence) fail(format string, args ...any) {
	s.t.Helper()
	s.t.Errorf("%s\nFSYNC=%s; after %s", fmt.Sprintf(format, args...), s.cfg.FSync, strings.Join(s.trace, ", "))
}
