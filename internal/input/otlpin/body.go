package otlpin

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

const chunkSize = 32 << 10

var (
	unzippers = sync.Pool{New: func() any { return new(gzip.Reader) }}
	// A body is read into pooled chunks, so a refused one leaves no garbage, and an accepted one is allocated once.
	chunks = sync.Pool{New: func() any { return new([chunkSize]byte) }}
)

// An upload is a body before decompression. It keeps the connection's error separate from the decompressor's.
type upload struct {
	io.LimitedReader
	err error
}

func (u *upload) Read(p []byte) (int, error) {
	n, err := u.LimitedReader.Read(p)
	if err != nil && err != io.EOF {
		u.err = err
	}
	return n, err
}

// readBody returns the decompressed body. It calls reserve with the size of each read, and stops if that fails.
func readBody(r *http.Request, reserve func(int) error) (_ []byte, err error) {
	if r.ContentLength > maxBody {
		return nil, errBodyTooLong
	}
	sent := &upload{LimitedReader: io.LimitedReader{R: r.Body, N: maxBody + 1}}
	in := io.Reader(sent)
	switch encoding := strings.ToLower(r.Header.Get("Content-Encoding")); encoding {
	case "", "identity":
	case "gzip":
		z := unzippers.Get().(*gzip.Reader)
		defer unzippers.Put(z)
		in, err = z, z.Reset(sent)
	default:
		return nil, &refusal{http.StatusUnsupportedMediaType, "Content-Encoding must be gzip or none, not " + jsonline.Clip(encoding, 32)}
	}
	var parts [][]byte
	defer func() {
		for _, p := range parts {
			chunks.Put((*[chunkSize]byte)(p[:chunkSize]))
		}
	}()
	for total := 0; err == nil; {
		if total == len(parts)*chunkSize {
			parts = append(parts, chunks.Get().(*[chunkSize]byte)[:0])
		}
		last := &parts[len(parts)-1]
		var n int
		n, err = in.Read((*last)[len(*last):chunkSize])
		*last, total = (*last)[:len(*last)+n], total+n
		if total > maxBody || sent.N == 0 {
			return nil, errBodyTooLong
		}
		if busy := reserve(n); busy != nil {
			return nil, busy
		}
	}
	if sent.err != nil { // the sender still has the records, and can retry
		return nil, &refusal{http.StatusServiceUnavailable, "the body was cut off, or did not arrive within a minute"}
	}
	if err != io.EOF {
		return nil, fmt.Errorf("read the body: %w", err)
	}
	return bytes.Join(parts, nil), nil
}
