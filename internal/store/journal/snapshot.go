package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
)

// snapshotChunk is about how much of a snapshot is in memory at once.
const snapshotChunk = 128 << 10

// WriteSnapshot encodes the first two lines of a journal as [AppendLine] would, and passes them to write in chunks, which it must
// not retain. Encoding a large run table at once would take several times its size, and encoding/json would keep that buffer.
func WriteSnapshot(h Header, e Entry, write func([]byte) error) error {
	runs, packed := e.Runs, string(e.PackedRuns)
	e.Runs, e.PackedRuns = nil, ""
	header, headerErr := AppendLine(nil, h)
	start, startErr := json.Marshal(Entry{Number: e.Number, Time: e.Time, SyncedUpTo: e.SyncedUpTo})
	rest, restErr := json.Marshal(e)
	if err := errors.Join(headerErr, startErr, restErr); err != nil {
		return err
	}
	start = start[:len(start)-1]
	w := &lineWriter{write: write, buffer: header}
	w.add(start)
	if len(runs) > 0 {
		w.add([]byte(`,"runs":[`))
		for len(runs) > 0 {
			n := min(len(runs), 1000)
			w.addInner(runs[:n])
			runs = runs[n:]
			if len(runs) > 0 {
				w.add([]byte(`,`))
			}
		}
		w.add([]byte(`]`))
	}
	if packed != "" {
		w.add([]byte(`,"packed":"`))
		for packed != "" {
			n := min(len(packed), snapshotChunk)
			item, _, _ := strings.Cut(packed[n:], " ") // a chunk must not end within a character
			w.addInner(packed[:n+len(item)])
			packed = packed[n+len(item):]
		}
		w.add([]byte(`"`))
	}
	w.add(bytes.TrimPrefix(rest[:len(rest)-1], start))
	if w.err != nil {
		return w.err
	}
	return write(fmt.Appendf(w.buffer, "%s%08x\"}\n", crcKey, w.crc))
}

// A lineWriter writes one line in chunks, and keeps its checksum and the first error.
type lineWriter struct {
	write  func([]byte) error
	buffer []byte
	crc    uint32
	err    error
}

func (w *lineWriter) add(text []byte) {
	if w.err != nil {
		return
	}
	w.crc = crc32.Update(w.crc, castagnoli, text)
	w.buffer = append(w.buffer, text...)
	if len(w.buffer) >= snapshotChunk {
		w.err = w.write(w.buffer)
		w.buffer = w.buffer[:0]
	}
}

// addInner adds a JSON array without its brackets, or a string without its quotes.
func (w *lineWriter) addInner(v any) {
	text, err := json.Marshal(v)
	if err != nil {
		w.err = err
		return
	}
	w.add(text[1 : len(text)-1])
}
