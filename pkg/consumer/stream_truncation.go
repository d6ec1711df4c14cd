package consumer

import (
	"context"
	"fmt"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// A power loss can take a stream's last messages and leave the checkpoint. New messages then reuse the lost seqs, and a
// reader that resumed at its checkpoint would skip them.

// lastMessageKey is the metadata key for the last message that a durable reader has pulled, as "SEQ:UNIXNANO".
const lastMessageKey = "logbraid-last-message"

func formatLastMessage(p streams.Position) string {
	return fmt.Sprintf("%d:%d", p.Seq, p.Time.UnixNano())
}

// wasTruncated reports whether the stream is known to have lost messages that the holder's previous reader had. Where
// the role or a limit prevents the check, the checkpoint is trusted.
func (f *feed) wasTruncated(ctx context.Context) bool {
	ctx, cancel := f.source.withTimeout(ctx, checkpointTimeout)
	defer cancel()
	info, err := f.fetchStreamInfo(ctx)         // after the holder, which another process may be advancing
	if err != nil || info.Config.Replicas > 1 { // a replica may only be out of date
		return false
	}
	if saved, _ := streams.Checkpoint(f.holder); saved > info.State.LastSeq {
		return true
	}
	var seq uint64
	var unixNano int64
	_, err = fmt.Sscanf(f.holder.Config.Metadata[lastMessageKey], "%d:%d", &seq, &unixNano)
	if err != nil || seq <= streams.LastRemovedSeq(info.State) {
		return false
	}
	stored, err := f.fetchStoredAt(f.source.creating.current().bind(ctx), info, seq)
	return err == nil && !stored.IsZero() && stored.UnixNano() != unixNano
}
