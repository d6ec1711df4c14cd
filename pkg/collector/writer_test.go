package collector

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/compress"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestDeduplicationSurvivesRestart(t *testing.T) {
	dir := t.TempDir()
	p := newPublisher("etl", "w1")
	p.log(9, record.Info, "l", "a")
	r := newRig(t, dir, "json://DIR/app.jsonl")
	r.enqueue(p, 1, 6)
	r.commitNext()
	r.close()

	r = newRig(t, dir, "json://DIR/app.jsonl")
	if s := r.stats(); len(s.Runs) != 1 || s.Runs[0].App != "etl" || s.Runs[0].Worker != "w1" || s.Written != 6 {
		t.Errorf("got stats after the restart: %+v, want one run, of etl/w1, and 6 written", s)
	}
	r.enqueue(p, 1, 6) // its acknowledgement was lost
	r.enqueue(p, 4, 8) // a drainer rebatches
	r.enqueue(p, 9, 9)
	r.commitNext()
	if got := r.acks(); len(got) != 3 || got[0].Seq != 6 || got[1].Seq != 8 || got[2].Seq != 9 {
		t.Errorf("got answers %+v, want three, for seq 6, 8 and 9", got)
	}
	if got := r.read("app.jsonl"); got != p.text(1, 2, 3, 4, 5, 6, 7, 8, 9) {
		t.Errorf("got file:\n%s\nwant records 1 to 9", got)
	}
	if s := r.stats(); s.Duplicates != 9 || s.Written != 9 {
		t.Errorf("got stats %+v, want 9 duplicates and 9 written", s)
	}
}

// The journal is rebuilt from the log files. A run that begins after that is in the journal like any other.
func TestNewRunIsJournaledAfterRebuild(t *testing.T) {
	dir := t.TempDir()
	old, p := newPublisher("etl", "w1"), newPublisher("etl", "w2")
	old.log(1, record.Info, "l", "a")
	p.log(6, record.Info, "l", "a")
	give := func(p *publisher, first, last uint64) {
		r := newRig(t, dir, "json://DIR/app.jsonl")
		r.enqueue(p, first, last)
		r.commitNext()
		r.close()
	}
	give(old, 1, 1)
	testutil.Must(t, os.Remove(filepath.Join(dir, ".logbraid", "journal")))
	give(p, 1, 3)
	give(p, 4, 6)
	text, err := os.ReadFile(filepath.Join(dir, "app.jsonl"))
	if err != nil || strings.Contains(string(text), "records lost") {
		t.Errorf("want a log without \"records lost\", got error %v and:\n%s", err, text)
	}
}

func TestDropsAndLossesAreCountedSeparately(t *testing.T) {
	r := newRig(t, t.TempDir(), "json://DIR/app.jsonl")
	p := newPublisher("etl", "w1")
	p.log(2, record.Info, "l", "a")
	p.drop(3)
	p.log(2, record.Info, "l", "b") // 6, 7
	p.log(4, record.Info, "l", "c") // 8 to 11
	r.enqueue(p, 1, 7)
	r.enqueue(p, 10, 11) // 8 and 9 are gone
	r.commitNext()
	if got := linesOfRun(r.read("app.jsonl"), p.id.Run); got != p.text(1, 2, 6, 7, 10, 11) {
		t.Errorf("got file:\n%s\nwant records 1, 2, 6, 7, 10 and 11", got)
	}
	s := r.stats()
	if want := (Totals{Logged: 11, Written: 6, Dropped: 3, Lost: 2}); s.Totals != want || s.Runs[0].Full != 7 {
		t.Errorf("totals %+v, want %+v; %+v", s.Totals, want, s.Runs)
	}
	// The gap record is at the position of the gap.
	lines := strings.Split(r.read("app.jsonl"), "\n")
	var gap struct {
		Msg, Level, Logger, App, Worker, Run string
		LostRun                              string `json:"lost_run"`
		LostWorker                           string `json:"lost_worker"`
		Count, First, Last, Seq              uint64
	}
	testutil.Must(t, json.Unmarshal([]byte(lines[4]), &gap))
	if gap.Msg != wire.MsgLost || gap.Level != "error" || gap.App != ownApp || gap.Worker != ownWorker || gap.Seq != 1 ||
		gap.LostRun != p.id.Run || gap.LostWorker != "w1" || gap.Count != 2 || gap.First != 8 || gap.Last != 9 {
		t.Errorf("gap record: got %s, want the error %q as own record 1, for the 2 records 8 and 9 of w1's run %v",
			lines[4], wire.MsgLost, p.id.Run)
	}
}

// A batch that must wait for older records leaves no trace.
func TestOutOfOrderBatchRequestsOlderRecords(t *testing.T) {
	r := newRig(t, t.TempDir(), "json://DIR/app.jsonl")
	p := newPublisher("etl", "w1")
	p.log(4, record.Info, "l", "a")
	b, payload := p.batch(3, 4)
	b.Oldest = 1
	r.queue.Push(source.Message{Subject: p.subject, Reply: "r", Header: header(b), IsBatch: true, Data: payload})
	r.commitNext()
	if got := r.acks(); len(got) != 1 || got[0].Kind != wire.AckResend || got[0].Seq != 1 {
		t.Errorf("got answers %+v, want one resend request with seq 1", got)
	}
	if s := r.stats(); s.Wanted != 1 || len(s.Runs) != 0 || s.Commits != 0 || r.read("app.jsonl") != "" {
		t.Errorf("got stats %+v, want 1 resend request, no runs, no commits and an empty file", s)
	}
}

// Invalid messages never get into the log. Each is saved in rejected.jsonl, counted and replied to, and the run's progress
// is unchanged.
func TestInvalidMessagesAreRejected(t *testing.T) {
	p := newPublisher("etl", "w1")
	p.log(2, record.Info, "l", "a")
	p.drop(1)
	p.log(5, record.Info, "l", "a")
	other := newPublisher("etl", "w2")
	other.log(10, record.Info, "l", "b")
	next, nextPayload := p.batch(5, 6)
	sum := func(b wire.Batch, payload string) string {
		b.CRC = wire.Checksum([]byte(payload))
		return header(b)
	}
	edit := func(f func(b *wire.Batch)) string { b := next; f(&b); return header(b) }
	_, foreignPayload := other.batch(5, 6)
	smuggled := string(nextPayload[:len(nextPayload)-1]) + "\r\n"
	fake := strings.Replace(string(nextPayload), `"msg":"a 5"`, `"msg":"a 5"}`+"\n"+`{"level":"info"`, 1)

	for name, m := range map[string]source.Message{
		"no version":             {Header: "run=x"},
		"later version":          {Header: strings.Replace(header(next), "1 ", "2 ", 1), Data: nextPayload},
		"two headers":            {Header: header(next) + "\n" + header(next), Data: nextPayload},
		"negative count":         {Header: strings.Replace(header(next), "count=2", "count=-2", 1), Data: nextPayload},
		"huge count":             {Header: strings.Replace(header(next), "count=2", "count=4294967298", 1), Data: nextPayload},
		"first+count overflows":  {Header: strings.Replace(header(next), "last=6", "last=18446744073709551615", 1), Data: nextPayload},
		"crc off by one":         {Header: edit(func(b *wire.Batch) { b.CRC++ }), Data: nextPayload},
		"count above lines":      {Header: edit(func(b *wire.Batch) { b.Last, b.Count = 7, 3 }), Data: nextPayload},
		"count below lines":      {Header: edit(func(b *wire.Batch) { b.Count, b.Dropped = 1, 2 }), Data: nextPayload},
		"other seqs":             {Header: edit(func(b *wire.Batch) { b.First, b.Last, b.Oldest = 6, 7, 6 }), Data: nextPayload},
		"empty payload":          {Header: sum(next, "")},
		"no last newline":        {Header: sum(next, string(nextPayload[:len(nextPayload)-1])), Data: nextPayload[:len(nextPayload)-1]},
		"carriage return":        {Header: sum(next, smuggled), Data: []byte(smuggled)},
		"a line inside a record": {Header: sum(next, fake), Data: []byte(fake)},
		"another worker's lines": {Header: sum(next, string(foreignPayload)), Data: foreignPayload},
		"not records":            {Header: sum(next, "hello\nworld\n"), Data: []byte("hello\nworld\n")},
		"an end with records":    {Header: edit(func(b *wire.Batch) { b.First, b.Last, b.Count, b.Oldest, b.End = 7, 6, 0, 7, true }), Data: nextPayload},
		"another subject":        {Subject: "logs.etl.w2", Header: header(next), Data: nextPayload},
		"no subject of ours":     {Subject: "logs.etl", Header: header(next), Data: nextPayload},
		"fewer drops":            {Header: edit(func(b *wire.Batch) { b.Dropped = 0 }), Data: nextPayload},
		"lines as a block":       {Header: edit(func(b *wire.Batch) { b.Enc = wire.S2 }), Data: nextPayload},
		"a block as lines":       {Header: header(next), Data: compress.EncodeBlock(nil, nextPayload)},
		"a torn block":           {Header: edit(func(b *wire.Batch) { b.Enc = wire.S2 }), Data: compress.EncodeBlock(nil, nextPayload)[:50]},
		"a block of other lines": {Header: edit(func(b *wire.Batch) { b.Enc = wire.S2 }), Data: compress.EncodeBlock(nil, foreignPayload)},
		"a block of 4 GiB":       {Header: edit(func(b *wire.Batch) { b.Enc = wire.S2 }), Data: []byte("\xff\xff\xff\xff\x0f\x00a")},
		"a block of nothing":     {Header: edit(func(b *wire.Batch) { b.Enc = wire.S2 }), Data: []byte{0}},
		"another's block":        {Subject: "logs.etl.w2", Header: edit(func(b *wire.Batch) { b.Enc = wire.S2 }), Data: compress.EncodeBlock(nil, nextPayload)},
		"another encoding":       {Header: header(next) + " enc=gzip", Data: nextPayload},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, t.TempDir(), "json://DIR/app.jsonl")
			r.enqueue(p, 1, 4)
			r.commitNext()
			r.acks()
			before := r.table.runs[p.id.Run].pending
			log := r.read("app.jsonl")

			if m.Subject == "" {
				m.Subject = p.subject
			}
			m.IsBatch = true
			m.Reply = "r"
			r.queue.Push(m)
			r.commitNext()
			if got := r.acks(); len(got) != 1 || got[0].Kind != wire.AckReject || got[0].Reason == "" {
				t.Errorf("got answers %+v, want one rejection with a reason", got)
			}
			if now := r.table.runs[p.id.Run].pending; now != before || len(r.table.runs) != 2 {
				t.Errorf("progress %+v became %+v, %d runs; want no change and 2 runs", before, now, len(r.table.runs))
			}
			if got := r.read("app.jsonl"); got != log {
				t.Errorf("got log:\n%s\nwant it unchanged:\n%v", got, log)
			}
			var kept struct{ Time, Subject, Reason, Header, Payload string }
			if err := json.Unmarshal([]byte(r.read("rejected.jsonl")), &kept); err != nil {
				t.Fatalf("rejected.jsonl: %v\n%s", err, r.read("rejected.jsonl"))
			}
			payload := m.Data // a compressed block is saved as its lines
			if lines, err := compress.Decode(nil, m.Data); err == nil && strings.Contains(m.Header, "enc=s2") {
				payload = lines
			}
			if kept.Subject != m.Subject || kept.Header != m.Header || kept.Payload != string([]rune(string(payload))) || kept.Reason == "" {
				t.Errorf("kept %+v, want subject %q, header %q, payload %q and a reason",
					kept, m.Subject, m.Header, payload)
			}
			if s := r.stats(); s.Rejected != 1 {
				t.Errorf("got stats %+v, want 1 rejected", s)
			}
			// The run that was impersonated continues.
			r.enqueue(p, 5, 6)
			r.commitNext()
			if got := r.acks(); len(got) != 1 || got[0].Kind != wire.AckCommitted || got[0].Seq != 6 {
				t.Errorf("the true batch: got %+v, want one answer, seq 6 committed", got)
			}
		})
	}
}

// Compressed batches are written like plain ones, in any mix and to every kind of handler. That includes a handler that
// reads the lines of several batches while others are being decoded. The size limit of a commit applies to them too.
func TestCompressedBatchesAreWritten(t *testing.T) {
	r := newRig(t, t.TempDir(), "json://DIR/app.jsonl", "file://DIR/app.log", "json://DIR/by/{logger}.jsonl")
	p, other := newPublisher("etl", "w1"), newPublisher("etl", "w2")
	const batches, each = 12, 3000
	var all, others []uint64
	var text []string
	for i := range uint64(batches) {
		p.log(each, record.Info, "l", strings.Repeat("m", 200))
		other.log(1, record.Info, "l", "between")
		first := i*each + 1
		r.enqueueCompressed(p, first, first+each-1)
		r.enqueue(other, i+1, i+1)
		for seq := first; seq < first+each; seq++ {
			all = append(all, seq)
			text = append(text, fmt.Sprint("mm ", seq))
		}
		others = append(others, i+1)
		text = append(text, fmt.Sprint("between ", i+1))
	}
	groups := 0
	for r.queue.Stats().Messages > 0 {
		r.commitNext()
		groups++
	}
	if total := len(p.text(all...)); groups <= total/maxGroupBytes {
		t.Errorf("got %d bytes in %d groups, want more than %v groups", total, groups, total/maxGroupBytes)
	}
	for _, name := range []string{"app.jsonl", "by/l.jsonl"} {
		if text := r.read(name); linesOfRun(text, p.id.Run) != p.text(all...) || linesOfRun(text, other.id.Run) != other.text(others...) {
			t.Errorf("%s: got %d bytes, want every record of both runs, in order", name, len(text))
		}
	}
	n := 0
	for line := range strings.Lines(r.read("app.log")) {
		if n == len(text) || !strings.HasSuffix(line, text[n]+"\n") {
			t.Fatalf("app.log has, as line %d: %q, want %v lines, each ending in its record's message",
				n+1, line, len(text))
		}
		n++
	}
	if s := r.stats(); n != len(text) || s.Rejected != 0 || len(r.acks()) != 2*batches {
		t.Errorf("got %d lines, stats %+v; want %v lines, no rejections and %v answers", n, s, len(text), 2*batches)
	}
}

func TestRejectedPayloadIsTruncated(t *testing.T) {
	r := newRig(t, t.TempDir())
	r.queue.Push(source.Message{Subject: "logs.a.b", Header: strings.Repeat("h", 1<<20), IsBatch: true, Data: make([]byte, 1<<20)})
	r.commitNext()
	one := len(r.read("rejected.jsonl"))
	if one > 8*maxRejectedPayload {
		t.Errorf("got %d bytes, want at most %v", one, 8*maxRejectedPayload)
	}
	for range 50 {
		r.queue.Push(source.Message{Subject: "logs.a.b", IsBatch: true, Data: make([]byte, maxRejectedPayload)})
	}
	r.commitNext()
	if n := len(r.read("rejected.jsonl")) - one; n > maxRejectedBytesPerCommit+8*maxRejectedPayload || r.stats().Rejected != 51 {
		t.Errorf("got %d bytes more, %d rejected; want at most %v bytes more and 51 rejected",
			n, r.stats().Rejected, maxRejectedBytesPerCommit+8*maxRejectedPayload)
	}
}

func TestForeignMessagesBecomeRecords(t *testing.T) {
	r := newRig(t, t.TempDir(), "json://DIR/app.jsonl")
	for _, m := range []struct{ subject, payload string }{
		{"logs.etl.x", `{"msg":"hi","rows":3,"level":"warn"}`},
		{"logs.etl.x", "plain\ntext"},
		{"logs.etl.x", ""},
		{"logs.etl.my%20host", "escaped"},
		{"logs.etl.my:host", "not escaped"},
		{"logs.lonely", "one token"},
		{"logs.a.b.c", "three"},
		{"logs.etl.x", `{"app":"forged","worker":"forged","run":"forged","seq":99,"foreign":false,"time":"2020-01-02T03:04:05Z"}`},
		{"logs.etl.x", "\x1b[2J\xff\x00"},
		{"logs.etl.x", `{"levelname":"ERROR","message":"from python"}`},
	} {
		r.enqueueForeign(m.subject, m.payload)
	}
	r.commitNext()
	type foreign struct {
		Msg, Level, App, Worker, Run string
		Seq                          uint64
		Rows                         int
		Foreign                      bool
	}
	var got []foreign
	for line := range strings.SplitSeq(strings.TrimSuffix(r.read("app.jsonl"), "\n"), "\n") {
		var f foreign
		if err := json.Unmarshal([]byte(line), &f); err != nil {
			t.Fatalf("got error %v, want a valid record: %s", err, line)
		}
		if err := jsonline.Validate([]byte(line)); err != nil {
			t.Errorf("got error %v, want a valid record: %s", err, line)
		}
		got = append(got, f)
	}
	if len(got) != 10 {
		t.Fatalf("got %d records, want 10", len(got))
	}
	x, host, colon, lonely, abc := got[0].Run, got[3].Run, got[4].Run, got[5].Run, got[6].Run
	want := []foreign{
		{"hi", "warn", "etl", "x", x, 1, 3, true},
		{"plain\ntext", "info", "etl", "x", x, 2, 0, true},
		{"", "info", "etl", "x", x, 3, 0, true},
		{"escaped", "info", "etl", "my host", host, 1, 0, true},
		{"not escaped", "info", "etl", "my:host", colon, 1, 0, true},
		{"one token", "info", "lonely", "", lonely, 1, 0, true},
		{"three", "info", "a", "b.c", abc, 1, 0, true},
		{"", "info", "etl", "x", x, 4, 0, true},
		{got[8].Msg, "info", "etl", "x", x, 5, 0, true},
		{"from python", "error", "etl", "x", x, 6, 0, true},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("\n got %+v\nwant %+v", got, want)
	}
	if s := r.stats(); s.Foreign != 10 || len(s.Runs) != 0 || s.Logged != 0 {
		t.Errorf("got stats %+v, want 10 foreign, no runs and 0 logged", s)
	}
}

// A sender that uses a new subject for every message grows neither the collector's memory nor its run table.
func TestForeignSubjectsAreBounded(t *testing.T) {
	r := newRig(t, t.TempDir(), "json://DIR/app.jsonl")
	for i := range 3 * maxForeignSubjects {
		r.enqueueForeign(fmt.Sprintf("logs.a.w%d", i), "x")
	}
	r.commitNext()
	if len(r.runByForeignSubject) > maxForeignSubjects || len(r.table.runs) > maxForeignSubjects+1 {
		t.Errorf("got %d foreign runs, %d runs; want at most %v and %v",
			len(r.runByForeignSubject), len(r.table.runs), maxForeignSubjects, maxForeignSubjects+1)
	}
	if n := strings.Count(r.read("app.jsonl"), "\n"); n != 3*maxForeignSubjects {
		t.Errorf("got %d records, want %v", n, 3*maxForeignSubjects)
	}
}

func TestForeignRecordsOfABacklogKeepTheirTime(t *testing.T) {
	r := jsonRig(t)
	stored := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	printed := stored.Add(-time.Second).Local().Format(time.DateTime)
	r.queue.Push(source.Message{
		Subject:  "logs.etl.x",
		Data:     fmt.Appendf(nil, `[{"time":%q,"msg":"no zone"},"no time"]`, printed),
		Position: source.Position{Stream: "LOGS", Seq: 1, Time: stored},
	})
	r.commitNext()
	log := r.read("app.jsonl")
	for _, want := range []string{`{"time":"2026-03-02T11:59:59.`, `{"time":"2026-03-02T12:00:00.`} {
		if !strings.Contains(log, want) {
			t.Errorf("got no record that begins with %s in:\n%s", want, log)
		}
	}
}

// The loss of foreign messages, which are never resent, is reported in the log.
func TestLostForeignMessagesAreReported(t *testing.T) {
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl"}, Backlog: 10_000})
	for range 100 {
		r.enqueueForeign("logs.etl.x", strings.Repeat("m", 1000))
	}
	r.periodicCheck()
	r.commitNext()
	r.periodicCheck() // reported once
	r.commitNext()
	s := r.stats()
	text := r.read("app.jsonl")
	if s.ForeignLost == 0 || s.Foreign+s.ForeignLost != 100 || strings.Count(text, "foreign messages lost") != 1 || !strings.Contains(text, fmt.Sprintf(`"count":%d`, s.ForeignLost)) {
		t.Errorf("got stats %+v, want some of 100 foreign messages lost, and one record with their count in:\n%s",
			s, text)
	}
}

// A group's size is bounded, so that a flood does not delay other publishers for long.
func TestCommitGroupSizeIsBounded(t *testing.T) {
	r := newRig(t, t.TempDir(), "json://DIR/app.jsonl")
	p := newPublisher("etl", "w1")
	p.log(100, record.Info, "l", strings.Repeat("x", 200<<10))
	for seq := range uint64(100) {
		r.enqueue(p, seq+1, seq+1)
	}
	r.commitNext()
	if n := len(r.acks()); n < 30 || n > 50 || r.stats().Commits != 1 {
		t.Errorf("got %d messages of 200 KiB in one group, %d commits; want 30 to 50 messages and 1 commit",
			n, r.stats().Commits)
	}
}

func seqs(first, last uint64) func(yield func(uint64) bool) {
	return func(yield func(uint64) bool) {
		for s := first; s <= last && yield(s); s++ {
		}
	}
}
