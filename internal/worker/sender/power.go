package sender

import (
	"context"
	"crypto/sha256"
	"encoding/base32"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// reportPowerLoss logs that a leftover may lack its last records. The record has its own run: the file may be older
// than what the collector has, in which case the leftover's next seq is already used. Every drainer produces the same
// record.
func (s *Sender) reportPowerLoss(ctx context.Context) error {
	info := s.ring.Info()
	id, sum := info.Identity, sha256.Sum256([]byte("power loss of "+info.Identity.Run))
	id.Run = base32.StdEncoding.EncodeToString(sum[:])[:wire.RunLen]
	line := encode.GetLine()
	defer line.Free()
	line.Start(s.ring.Modified(), record.Error, wire.OwnLogger, wire.MsgPowerLoss)
	line.Any("of_run", info.Identity.Run)
	line.Any("host", info.Machine.Host)
	if s.ring.Outdated() {
		line.Any("logbraid_reason", "the disk was full")
	}
	fields, _ := encode.ParseFields(info.Fields) // validated by the worker
	line.Attrs(fields)
	return s.link.sendRun(ctx, id, []*encode.Line{line}, func(own *Sender) { own.subject, own.OnNoAck = s.subject, s.OnNoAck })
}
