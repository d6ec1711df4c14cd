package verify

import (
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

func line(id record.Identity, seq uint64, build func(l *encode.Line)) string {
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Date(2026, 11, 21, 10, 0, 0, int(seq), time.UTC), record.Info, "etl.load", "row loaded")
	if build != nil {
		build(l)
	} else {
		l.Uint("n", seq)
	}
	b := append([]byte(nil), l.Finish(256<<10)...)
	return string(wire.AppendSeqEnd(wire.AppendTrailer(b, id), seq))
}

// droppedText returns the line that reports count dropped seqs between first and last.
func droppedText(id record.Identity, seq, count, first, last uint64) string {
	return line(id, seq, func(l *encode.Line) {
		l.Start(time.Now(), record.Warn, wire.OwnLogger, wire.MsgDropped)
		l.Uint("count", count)
		l.Str("level", "info")
		if first > 0 {
			l.Uint("first", first)
			l.Uint("last", last)
		}
	})
}

// lostText returns the line with which the collector reports count lost records of a run between first and last.
func lostText(seq uint64, of record.Identity, count, first, last uint64) string {
	return line(record.Identity{App: "logbraid", Worker: "collector", Run: "CCCCCCCCCC"}, seq, func(l *encode.Line) {
		l.Start(time.Now(), record.Error, wire.OwnLogger, wire.MsgLost)
		l.Str("lost_app", of.App)
		l.Str("lost_worker", of.Worker)
		l.Str("lost_run", of.Run)
		l.Uint("count", count)
		l.Uint("first", first)
		l.Uint("last", last)
	})
}

// lines returns the lines of the seqs first to last.
func lines(id record.Identity, first, last uint64) string {
	var b strings.Builder
	for seq := first; seq <= last; seq++ {
		b.WriteString(line(id, seq, nil))
	}
	return b.String()
}

func zst(s string) string {
	z, _ := zstd.NewWriter(nil)
	return string(z.EncodeAll([]byte(s), nil))
}
