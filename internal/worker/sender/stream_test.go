package sender

import (
	"log/slog"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
)

func TestOnlyAStoredBatchIsAcknowledged(t *testing.T) {
	s := &Sender{stream: "LOGS", diag: slog.New(slog.DiscardHandler)}
	batch := wire.Batch{Run: "0000000000", First: 3, Last: 7}
	committed := wire.Ack{Kind: wire.AckCommitted, Run: batch.Run, Seq: batch.Last}
	for _, c := range []struct {
		reply string
		want  wire.Ack
		ours  bool
	}{
		{`{"stream":"LOGS","seq":1}`, committed, true},
		{`{"stream":"LOGS@etl","seq":1,"duplicate":true}`, committed, true},
		{`{"stream":"LOGS","seq":0,"error":{"description":"maximum bytes exceeded"}}`, wire.Ack{Kind: ackRefused}, true},
		{`{"stream":"LOGS2","seq":1}`, wire.Ack{}, false},
		{`{"error":{"description":"insufficient resources"}}`, wire.Ack{Kind: ackRefused}, true},
		{`{"stream":"LOGS","domain":"hub","seq":1,"future":1}`, committed, true},
		{`{"seq":7}`, wire.Ack{}, false},
		{`{"msg":"echo","run":"0000000000","seq":7}`, wire.Ack{}, false},
		{`{"msg":"echo","stream":"LOGS","run":"0000000000","seq":7}`, wire.Ack{}, false},
		{`{"msg":"echo","error":{},"run":"0000000000","seq":7}`, wire.Ack{}, false},
		{`{}`, wire.Ack{}, false},
	} {
		if got, ours := s.parsePubAck([]byte(c.reply), batch); got != c.want || ours != c.ours {
			t.Errorf("%s: got %+v, %v; want %+v, %v", c.reply, got, ours, c.want, c.ours)
		}
	}
}
