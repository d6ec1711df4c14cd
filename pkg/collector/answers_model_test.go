package collector

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A reader whose answer is not partial gives the model's answer, and a question that no loss touches is not partial.
func TestAnswerIsPartialOnlyIfALossTouchesIt(t *testing.T) {
	t.Parallel()
	var whole, partial, wholeBesideLoss int
	for seed := range long.Sample[uint64](15, 30) {
		synctest.Test(t, func(t *testing.T) {
			m := newAnswerModel(t, seed)
			for range 25 {
				q := m.randomQuestion()
				got, notes, isPartial := m.ask(q)
				want, touched := m.answer(q)
				switch {
				case isPartial && !touched:
					t.Errorf("seed %d, %+v: no loss touches it, but it is partial: %q", seed, q, notes)
				case !isPartial && !slices.Equal(got, want):
					t.Errorf("seed %d, %+v: got %d records as a whole answer, want %d", seed, q, len(got), len(want))
				case isPartial:
					partial++
				case slices.ContainsFunc(m.orders, func(o *order) bool { return o.fate != kept }):
					wholeBesideLoss++
				default:
					whole++
				}
			}
		})
	}
	if min(whole, partial, wholeBesideLoss) < 20 {
		t.Errorf("got %d whole answers, %d beside a loss and %d partial ones, want many of each", whole, wholeBesideLoss, partial)
	}
}

const (
	modelJobs   = 3
	stepsPerJob = 4
	stepLength  = 10 * time.Second // all records of a step are logged at its start
)

type fate int

const (
	kept fate = iota
	neverWritten
	inDamagedFile // it may have survived
	destroyed
	expired
)

// An order is a record of the model.
type order struct {
	msg, app  string
	job, step int
	fate      fate
}

type answerModel struct {
	t        *testing.T
	random   *rand.Rand
	dir      string
	handler  string
	began    time.Time
	jobIDs   []string
	orders   []*order
	accepted bool

	startDamaged bool // the damaged file had a job's start record, which is a step later than the orders before it
}

func newAnswerModel(t *testing.T, seed uint64) *answerModel {
	m := &answerModel{t: t, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), began: time.Now()}
	m.handler = "json://DIR/app.jsonl?rotate=4KiB"
	if m.oneIn(4) {
		m.handler += "&keep=6"
	}
	for job := range modelJobs {
		m.runJob(job)
	}
	m.markMissing(expired)
	if m.oneIn(2) {
		m.damageFile()
	}
	if m.oneIn(4) {
		m.accept()
	}
	return m
}

func (m *answerModel) oneIn(n int) bool { return m.random.IntN(n) == 0 }

// newOrder adds an order to the model, and returns its line without the trailer.
func (m *answerModel) newOrder(app string, step int, f fate) []byte {
	o := &order{msg: fmt.Sprintf("order-%04d", len(m.orders)), app: app, job: step / stepsPerJob, step: step, fate: f}
	m.orders = append(m.orders, o)
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Now(), record.Info, "orders", o.msg)
	return bytes.Clone(l.Finish(maxLocalRecordLen))
}

func (m *answerModel) runJob(job int) {
	r := newRig(m.t, m.dir, m.handler)
	defer r.close()
	id := r.collectorRun.id.Run
	m.jobIDs = append(m.jobIDs, id)
	r.reporter.prependStartRecord(nil, newCollectorRecord(record.Info, wire.MsgCollectorStarted))
	r.commitNext()
	workers := []*publisher{newPublisher("shop", "w"), newPublisher("bank", "w")}
	for _, p := range workers {
		p.id.Run = wire.JobRunID(id, p.id.Run)
	}
	for step := job * stepsPerJob; step < (job+1)*stepsPerJob; step++ {
		for _, p := range workers {
			m.logStep(r, p, step)
		}
		if m.oneIn(30) {
			m.leaveBuffer(id, step)
		}
		time.Sleep(stepLength)
		r.handleDirError(r.dir.MaintainAll())
		synctest.Wait() // retention deletes in the background
	}
}

func (m *answerModel) logStep(r *rig, p *publisher, step int) {
	first := uint64(len(p.lines) + 1)
	drops := m.oneIn(40)
	for i := range 12 {
		if drops && i == 5 {
			m.newOrder(p.id.App, step, neverWritten)
			p.drop(1)
			continue
		}
		line := wire.AppendTrailer(m.newOrder(p.id.App, step, kept), p.id)
		p.lines = append(p.lines, wire.AppendSeqEnd(line, uint64(len(p.lines)+1)))
	}
	r.enqueue(p, first, uint64(len(p.lines)))
	r.commitNext()
	r.acceptAndExpireFindings()
}

// leaveBuffer leaves the buffer file of a worker that has never delivered its record.
func (m *answerModel) leaveBuffer(job string, step int) {
	id := record.Identity{App: "shop", Worker: "late", Run: wire.JobRunID(job, wire.NewRunID())}
	dir := layout.StatePath(m.dir, layout.BufferDir)
	testutil.Must(m.t, os.MkdirAll(dir, 0o700))
	buffer, err := ring.Create(filepath.Join(dir, ring.FileName(id)), 64<<10, ring.Owner{Identity: id, SubjectPrefix: "logs"})
	testutil.Must(m.t, err)
	_, err = buffer.Append(m.newOrder(id.App, step, neverWritten), 100)
	testutil.Must(m.t, errors.Join(err, buffer.Close()))
}

// markMissing gives a fate to the written orders that no file has any more.
func (m *answerModel) markMissing(f fate) {
	text := []byte((&rig{t: m.t, logDir: m.dir}).readAll())
	for _, o := range m.orders {
		isWhole := false
		if _, rest, found := bytes.Cut(text, []byte(o.msg)); found {
			line, _, _ := bytes.Cut(rest, []byte("\n"))
			isWhole = bytes.HasSuffix(line, []byte("}")) && !bytes.Contains(line, []byte("{"))
		}
		if !isWhole && (o.fate == kept || o.fate == inDamagedFile) {
			o.fate = f
		}
	}
}

// damageFile cuts or deletes a rotated file.
func (m *answerModel) damageFile() {
	paths, err := filepath.Glob(filepath.Join(m.dir, "app.jsonl.0*"))
	testutil.Must(m.t, err)
	path := paths[m.random.IntN(len(paths))]
	text, err := os.ReadFile(path)
	testutil.Must(m.t, err)
	m.startDamaged = bytes.Contains(text, []byte(wire.MsgCollectorStarted))
	for _, o := range m.orders {
		if bytes.Contains(text, []byte(o.msg)) {
			o.fate = inDamagedFile
		}
	}
	if m.oneIn(2) {
		testutil.Must(m.t, os.Remove(path))
	} else {
		testutil.Must(m.t, os.Truncate(path, m.random.Int64N(int64(len(text)-1))))
	}
	m.markMissing(destroyed)
}

func (m *answerModel) accept() {
	m.accepted = true
	r := newRig(m.t, m.dir, m.handler)
	defer r.close()
	result, err := verify.Check(m.t.Context(), []string{m.dir}, verify.Options{})
	testutil.Must(m.t, err)
	settlements, err := result.Settlements(m.t.Context(), verdict.Acceptance{Time: time.Now(), By: "test", Reason: "replayed"})
	testutil.Must(m.t, err)
	for _, s := range settlements {
		r.settlement = &s
		r.commitNext()
	}
	synctest.Wait() // a settlement's record may rotate the file, and retention deletes in the background
	m.markMissing(expired)
}

// A modelQuestion selects the steps from since up to until. -1 and "" select all.
type modelQuestion struct {
	since, until, job int
	app               string
}

func (m *answerModel) randomQuestion() modelQuestion {
	pick := func(n int) int {
		if m.oneIn(2) {
			return -1
		}
		return m.random.IntN(n)
	}
	const steps = modelJobs * stepsPerJob
	q := modelQuestion{since: pick(steps), until: pick(steps), job: pick(modelJobs), app: []string{"", "shop", "bank"}[m.random.IntN(3)]}
	if q.until <= q.since {
		q.until = -1
	}
	return q
}

func (m *answerModel) ask(q modelQuestion) (got, notes []string, partial bool) {
	req := reader.Request{ReadOptions: reader.ReadOptions{Answer: new(reader.Answer)}}
	req.Filter.Loggers = []string{"orders"}
	before := func(step int) time.Time { return m.began.Add(time.Duration(step)*stepLength - stepLength/2) }
	if q.since >= 0 {
		req.Filter.Since = before(q.since)
	}
	if q.until >= 0 {
		req.Filter.Until = before(q.until)
	}
	if q.job >= 0 {
		req.Job = m.jobIDs[q.job]
	}
	if q.app != "" {
		req.Filter.Apps = []string{q.app}
	}
	log, err := reader.Open(m.dir)
	testutil.Must(m.t, err)
	notes = log.NotesOn(m.t.Context(), req)
	err = log.Read(m.t.Context(), req, func(f reader.Result) error {
		if f.Notice != "" {
			notes = append(notes, f.Notice)
			return nil
		}
		r, err := record.Parse(f.Line)
		got = append(got, r.Msg)
		return err
	})
	if errors.Is(err, reader.ErrNoJob) {
		return nil, []string{err.Error()}, true
	}
	testutil.Must(m.t, err)
	return got, notes, req.Answer.Partial()
}

// answer returns the records that a whole answer has, and whether a loss touches the question. Nothing records which apps a
// lost file had, and a job ends where the next one's start record is. Retention dates a file by its rotation, a step later.
func (m *answerModel) answer(q modelQuestion) (want []string, touched bool) {
	asksForKept := q.since < 0 && q.job < 0
	for i, o := range m.orders {
		inPeriod := o.step >= q.since && (q.until < 0 || o.step < q.until)
		inRun := (q.job < 0 || o.job == q.job) && (q.app == "" || o.app == q.app)
		selected := inPeriod && inRun
		nearJob := q.job < 0 || o.step >= q.job*stepsPerJob-1 && o.step <= (q.job+1)*stepsPerJob
		wanted := selected
		switch o.fate {
		case neverWritten:
			// The records around a drop date it.
			undated := slices.ContainsFunc(m.orders, func(other *order) bool { return other.job == o.job && other.fate >= destroyed })
			touched = touched || inRun && (inPeriod || undated) && !m.accepted
			beforeKept := i+1 < len(m.orders) && m.orders[i+1].fate == expired
			wanted = selected && !m.accepted && !(asksForKept && beforeKept)
		case inDamagedFile, destroyed:
			startInPeriod := m.startDamaged && o.step+1 == q.since
			touched = touched || (inPeriod || startInPeriod) && nearJob && !m.accepted
			wanted = selected && (o.fate == inDamagedFile || !m.accepted)
		case expired:
			touched = touched || !asksForKept && (o.step+1 >= q.since || o.job == q.job) && nearJob
			touched = touched || m.startDamaged && q.job >= 0 && o.step+1 >= q.since // the job may have begun at any time
			wanted = selected && !asksForKept
		}
		if wanted {
			want = append(want, o.msg)
		}
	}
	return want, touched
}
