package source

import (
	"fmt"
	"testing"
)

func batchMessage(header string, size int) Message {
	return Message{Subject: "logs.a.w", Header: header, IsBatch: true, Reply: "r" + header, Data: make([]byte, size)}
}

func TestQueueTakeKeepsOrderAndByteLimit(t *testing.T) {
	q := NewQueue(1 << 30)
	for i := range 10 {
		q.Push(batchMessage(fmt.Sprint(i), 1000))
	}
	var got []Message
	rounds := 0
	for len(got) < 10 {
		select {
		case <-q.Ready:
		default:
			t.Fatal("something is left, and no token says so")
		}
		before := len(got)
		got = q.Take(got, 3000)
		if n := len(got) - before; n < 1 || n > 3 {
			t.Fatalf("took %d", n)
		}
		rounds++
	}
	for i, m := range got {
		if m.Header != fmt.Sprint(i) {
			t.Fatalf("%d is %s", i, m.Header)
		}
	}
	if s := q.Stats(); s != (QueueStats{}) {
		t.Errorf("left: %+v", s)
	}
	if got := q.Take(nil, 1); len(got) != 0 {
		t.Errorf("took %d of nothing", len(got))
	}
	// A message larger than the bound is taken alone.
	q.Push(batchMessage("large", 1<<20))
	q.Push(batchMessage("small", 1))
	if got := q.Take(nil, 1000); len(got) != 1 || got[0].Header != "large" {
		t.Errorf("took %d", len(got))
	}
}

// While commits fail, publishers keep resending the same batches. The queue keeps one copy of each, with the latest reply
// subject.
func TestQueueKeepsOneCopyOfABatch(t *testing.T) {
	q := NewQueue(1 << 30)
	const publishers = 16
	push := func(p int, header, reply string) {
		q.Push(Message{Subject: fmt.Sprint("logs.a.", p), Header: header, IsBatch: true, Reply: reply, Data: make([]byte, 1000)})
	}
	for round := range 200 {
		for p := range publishers {
			push(p, "first", fmt.Sprint("round ", round))
		}
	}
	if s := q.Stats(); s.Messages != publishers {
		t.Errorf("%+v", s)
	}
	if got := q.Take(nil, 1); got[0].Reply != "round 199" {
		t.Errorf("the answer goes to %q", got[0].Reply)
	}
	push(0, "first", "again") // the commit of the first copy may have failed
	push(1, "second", "r")
	push(1, "second", "again")
	got := q.Take(nil, 1<<30)
	if len(got) != publishers+1 || got[0].Subject != "logs.a.1" || got[0].Header != "first" || got[publishers].Reply != "again" {
		t.Errorf("%d wait: %+v", len(got), got)
	}
	if s := q.Stats(); s != (QueueStats{}) {
		t.Errorf("left: %+v", s)
	}
}

func TestFullQueueRefusesMessages(t *testing.T) {
	q := NewQueue(10_000)
	for i := range 100 {
		q.Push(batchMessage(fmt.Sprint(i), 1000))
		q.Push(Message{Subject: "logs.a.w", Data: make([]byte, 1000)})
	}
	s := q.Stats()
	if s.Bytes > 10_000 || s.Messages < 5 || uint64(s.Messages)+s.RefusedBatches+s.RefusedForeign != 200 || s.RefusedBatches == 0 || s.RefusedForeign == 0 {
		t.Errorf("%+v", s)
	}
	// Messages put back from a failed group come before all others.
	got := q.Take(nil, 2000)
	q.pushFront(got)
	if again := q.Take(nil, 1); again[0].Header != got[0].Header {
		t.Errorf("the first is now %q, was %q", again[0].Header, got[0].Header)
	}
}

// A block's declared decoded size counts toward the size of a group, but not toward the queue's memory.
func TestQueueLimitIgnoresDecodedSize(t *testing.T) {
	q := NewQueue(1 << 20)
	for range 100 {
		q.Push(Message{Subject: "logs.a.w", Data: make([]byte, 1000), IsBatch: true, DecodedSize: 200_000})
	}
	if s := q.Stats(); s.Messages != 100 || s.Bytes > 200_000 || s.RefusedForeign != 0 {
		t.Errorf("%+v", s)
	}
	for left := 100; left > 0; {
		taken := len(q.Take(nil, 1_000_000))
		if left -= taken; taken != 4 {
			t.Fatalf("%d were taken, %d left", taken, left)
		}
	}
	if s := q.Stats(); s.Bytes != 0 {
		t.Errorf("%d bytes wait when nothing does", s.Bytes)
	}
}
