package collector

import (
	"testing"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
)

func TestDecideClassifiesBatches(t *testing.T) {
	type batch = wire.Batch
	at := func(last, dropped, lost, excess uint64) progress {
		return progress{lastSeq: last, Losses: verdict.Losses{Dropped: dropped, Lost: lost, Excess: excess}}
	}
	for _, c := range []struct {
		name  string
		p     progress
		b     batch
		after int // lines after p.lastSeq, if part of the batch is already written
		want  decision
	}{
		{"the first", at(0, 0, 0, 0), batch{First: 1, Last: 5, Count: 5, Oldest: 1}, 0,
			decision{action: actionWrite, next: at(5, 0, 0, 0)}},
		{"the next", at(5, 0, 0, 0), batch{First: 6, Last: 7, Count: 2, Oldest: 6}, 0,
			decision{action: actionWrite, writtenUpTo: 5, next: at(7, 0, 0, 0)}},
		{"the same again", at(7, 0, 0, 0), batch{First: 6, Last: 7, Count: 2, Oldest: 6}, 0,
			decision{action: actionDuplicate, next: at(7, 0, 0, 0)}},
		{"long ago", at(70, 0, 0, 0), batch{First: 6, Last: 7, Count: 2, Oldest: 6}, 0,
			decision{action: actionDuplicate, next: at(70, 0, 0, 0)}},
		{"half of it again", at(5, 0, 0, 0), batch{First: 4, Last: 7, Count: 4, Oldest: 4}, 2,
			decision{action: actionWrite, writtenUpTo: 5, next: at(7, 0, 0, 0)}},
		{"half of it again, with a told hole", at(5, 1, 0, 0), batch{First: 4, Last: 8, Count: 3, Dropped: 3, Oldest: 4}, 1,
			decision{action: actionWrite, writtenUpTo: 5, next: at(8, 3, 0, 0)}},
		{"half of it again, with a hole nobody told of", at(5, 2, 0, 0), batch{First: 4, Last: 8, Count: 3, Dropped: 3, Oldest: 4}, 1,
			decision{action: actionReject, next: at(5, 2, 0, 0), err: errUnreportedGap}},
		{"drops before it", at(5, 1, 0, 0), batch{First: 10, Last: 11, Count: 2, Dropped: 5, Oldest: 10}, 0,
			decision{action: actionWrite, writtenUpTo: 5, next: at(11, 5, 0, 0)}},
		{"drops inside it", at(5, 0, 0, 0), batch{First: 6, Last: 11, Count: 2, Dropped: 4, Oldest: 6}, 0,
			decision{action: actionWrite, writtenUpTo: 5, next: at(11, 4, 0, 0)}},
		{"something before it is still held", at(5, 0, 0, 0), batch{First: 8, Last: 9, Count: 2, Oldest: 6}, 0,
			decision{action: actionRequestOlder, next: at(5, 0, 0, 0)}},
		{"something before it is held, although drops explain the gap", at(5, 0, 0, 0), batch{First: 8, Last: 9, Count: 2, Dropped: 2, Oldest: 7}, 0,
			decision{action: actionRequestOlder, next: at(5, 0, 0, 0)}},
		{"an older record is held, but nothing is missing", at(5, 0, 0, 0), batch{First: 6, Last: 9, Count: 4, Oldest: 3}, 0,
			decision{action: actionWrite, writtenUpTo: 5, next: at(9, 0, 0, 0)}},
		{"lost before it", at(5, 0, 1, 0), batch{First: 10, Last: 11, Count: 2, Dropped: 1, Oldest: 10}, 0,
			decision{action: actionWrite, writtenUpTo: 5, lost: 3, next: at(11, 1, 4, 0)}},
		{"an unknown run in the middle", at(0, 0, 0, 0), batch{First: 101, Last: 101, Count: 1, Dropped: 20, Oldest: 101}, 0,
			decision{action: actionWrite, lost: 80, next: at(101, 20, 80, 0)}},
		{"written, and later told as dropped", at(5, 0, 0, 0), batch{First: 6, Last: 7, Count: 2, Dropped: 3, Oldest: 6}, 0,
			decision{action: actionWrite, writtenUpTo: 5, next: at(7, 3, 0, 3)}},
		{"and after that the numbers add up again", at(7, 3, 0, 3), batch{First: 9, Last: 9, Count: 1, Dropped: 4, Oldest: 9}, 0,
			decision{action: actionWrite, writtenUpTo: 7, next: at(9, 4, 0, 3)}},
		{"drops that were told are taken back", at(5, 3, 0, 0), batch{First: 6, Last: 7, Count: 2, Dropped: 2, Oldest: 6}, 0,
			decision{action: actionReject, next: at(5, 3, 0, 0), err: errDropCountDecreased}},
		{"holes, but fewer drops than before", at(5, 3, 0, 0), batch{First: 6, Last: 8, Count: 2, Dropped: 3, Oldest: 6}, 0,
			decision{action: actionReject, next: at(5, 3, 0, 0), err: errDropCountDecreased}},
		{"the end", at(5, 1, 0, 0), batch{First: 6, Last: 5, Dropped: 1, Oldest: 6, End: true}, 0,
			decision{action: actionWrite, writtenUpTo: 5, next: progress{lastSeq: 5, Losses: verdict.Losses{Dropped: 1}, ended: true}}},
		{"the end again", progress{lastSeq: 5, ended: true}, batch{First: 6, Last: 5, End: true}, 0,
			decision{action: actionDuplicate, next: progress{lastSeq: 5, ended: true}}},
		{"the end behind drops", at(5, 1, 0, 0), batch{First: 10, Last: 9, Dropped: 5, Oldest: 10, End: true}, 0,
			decision{action: actionWrite, writtenUpTo: 5, next: progress{lastSeq: 9, Losses: verdict.Losses{Dropped: 5}, ended: true}}},
		{"the end behind lost records", at(5, 0, 0, 0), batch{First: 10, Last: 9, Dropped: 1, End: true}, 0,
			decision{action: actionWrite, writtenUpTo: 5, lost: 3, next: progress{lastSeq: 9, Losses: verdict.Losses{Dropped: 1, Lost: 3}, ended: true}}},
		{"the end, while records are held", at(5, 0, 0, 0), batch{First: 10, Last: 9, Dropped: 1, Oldest: 7, End: true}, 0,
			decision{action: actionRequestOlder, next: at(5, 0, 0, 0)}},
		{"an end of nothing", at(0, 0, 0, 0), batch{First: 1, Last: 0, Oldest: 1, End: true}, 0,
			decision{action: actionWrite, next: progress{ended: true}}},
		{"records after the end", progress{lastSeq: 5, ended: true}, batch{First: 6, Last: 6, Count: 1, Oldest: 6}, 0,
			decision{action: actionWrite, writtenUpTo: 5, next: at(6, 0, 0, 0)}},
		{"rebuilt: the publisher knows what was dropped", progress{lastSeq: 10, mayHaveRecordsElsewhere: true}, batch{First: 11, Last: 12, Count: 2, Dropped: 4, Oldest: 11}, 0,
			decision{action: actionWrite, writtenUpTo: 10, next: at(12, 4, 0, 0)}},
		{"rebuilt: what the files do not show is not lost", progress{lastSeq: 10, mayHaveRecordsElsewhere: true}, batch{First: 15, Last: 15, Count: 1, Dropped: 1, Oldest: 15}, 0,
			decision{action: actionWrite, writtenUpTo: 10, unseen: 3, next: progress{lastSeq: 15, Losses: verdict.Losses{Dropped: 1, Unseen: 3}}}},
		{"rebuilt: all that is missing was dropped", progress{lastSeq: 10, mayHaveRecordsElsewhere: true}, batch{First: 15, Last: 15, Count: 1, Dropped: 4, Oldest: 15}, 0,
			decision{action: actionWrite, writtenUpTo: 10, next: at(15, 4, 0, 0)}},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.b.Run = "r"
			if _, err := wire.ParseBatch(string(c.b.AppendHeader(nil))); err != nil {
				t.Fatalf("not a batch that reaches decide: %v", err)
			}
			got := decide(c.p, c.b, func(seq uint64) int {
				if seq != c.p.lastSeq || c.b.First > c.p.lastSeq {
					t.Errorf("asked for the lines after %d of a batch from %v, want those after %v, "+
						"and only if the batch overlaps",
						seq, c.b.First, c.p.lastSeq)
				}
				return c.after
			})
			if got != c.want {
				t.Errorf("\n got %+v\nwant %+v", got, c.want)
			}
		})
	}
}
