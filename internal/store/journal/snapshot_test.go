package journal

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"time"
)

func TestSnapshotEqualsItsLines(t *testing.T) {
	header := Header{Format: Format, Version: Version}
	for _, n := range []int{0, 1, 1000, 10_001} {
		e := closedRuns(n).Snapshot()
		e.Number, e.SyncedUpTo = 1, 1
		e.Time = time.Now()
		e.Rebuilt = n > 0
		e.PackedRuns = PackedRuns(strings.Repeat(`R,1,1,日本語日本語"\.a.w `, n))
		want, _ := AppendLine(nil, header)
		want, _ = AppendLine(want, e)
		var got []byte
		err := WriteSnapshot(header, *e, func(chunk []byte) error {
			if len(chunk) > 3*snapshotChunk {
				t.Errorf("%d runs: got a chunk of %d bytes, want about %d", n, len(chunk), snapshotChunk)
			}
			got = append(got, chunk...)
			return nil
		})
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d runs: got %.200s, %v; want %.200s", n, got, err, want)
		}
		writes := 0
		err = WriteSnapshot(header, *e, func([]byte) error { writes++; return io.ErrShortWrite })
		if !errors.Is(err, io.ErrShortWrite) || writes != 1 {
			t.Errorf("%d runs: got %v after %d writes, want the error of the first", n, err, writes)
		}
	}
}
