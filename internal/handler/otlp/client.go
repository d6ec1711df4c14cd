package otlp

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
	"google.golang.org/protobuf/encoding/protowire"
)

// A client sends requests to one address.
type client struct {
	url    string
	header http.Header
	http   http.Client
	zip    *gzip.Writer
}

// timeout is how long a server may take to answer.
const timeout = 30 * time.Second

func newClient(cfg Config) *client {
	c := &client{url: cfg.URL, header: cfg.Header.Clone(), http: http.Client{Timeout: timeout, Transport: cfg.transport}}
	if c.header == nil {
		c.header = http.Header{}
	}
	c.header.Set("Content-Type", "application/x-protobuf")
	c.header.Set("Content-Encoding", "gzip")
	c.zip, _ = gzip.NewWriterLevel(nil, gzip.BestSpeed)
	return c
}

// An answer is what a server says to a request.
type answer struct {
	refused int           // so many records, which it does not want again
	why     string        // what the server has against them, or against all; "" with an error: it did not answer
	sent    int           // bytes of the request, compressed
	wait    time.Duration // with an error: do not try again before that
}

// send sends a request once. After an error it is to be sent again.
//
// After most 4xx answers the protocol wants a request to be dropped. We drop it only if its content is the reason. A wrong key or path
// will be corrected one day, and then the log is still there.
func (c *client) send(ctx context.Context, r *request) (answer, error) {
	var body bytes.Buffer
	c.zip.Reset(&body)
	_, err := c.zip.Write(r.b)
	if err = errors.Join(err, c.zip.Close()); err != nil {
		return answer{}, err
	}
	a := answer{sent: body.Len()}
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, &body)
	if err != nil {
		return a, err
	}
	q.Header = c.header
	response, err := c.http.Do(q)
	if err != nil {
		return a, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	if err != nil {
		return a, fmt.Errorf("read the answer: %w", err)
	}
	binary := strings.HasPrefix(response.Header.Get("Content-Type"), "application/x-protobuf")
	switch status := response.StatusCode; {
	case status/100 == 2 || r.records == 0: // an empty request only asks for any answer
		if binary {
			partial := field(text, 1).bytes
			a.refused, a.why = int(field(partial, 1).number), string(field(partial, 2).bytes)
		}
		return a, nil
	case binary:
		text = field(text, 2).bytes // of a google.rpc.Status
	}
	a.why = response.Status
	if said := strings.ToValidUTF8(string(text[:min(len(text), 300)]), ""); said != "" {
		a.why += ": " + strings.TrimSpace(said)
	}
	if slices.Contains([]int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}, response.StatusCode) {
		a.refused = r.records
		return a, nil
	}
	after := response.Header.Get("Retry-After")
	if seconds, err := strconv.Atoi(after); err == nil {
		a.wait = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(after); err == nil {
		a.wait = time.Until(at)
	}
	return a, errors.New(a.why)
}

// A value is that of a field: one of the two.
type value struct {
	number uint64
	bytes  []byte
}

// field returns the value of a field of a message; zero if it is not there, or the message is none.
func field(message []byte, wanted protowire.Number) value {
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			break
		}
		message = message[n:]
		var v value
		switch kind {
		case protowire.VarintType:
			v.number, n = protowire.ConsumeVarint(message)
		case protowire.BytesType:
			v.bytes, n = protowire.ConsumeBytes(message)
		default:
			n = protowire.ConsumeFieldValue(number, kind, message)
		}
		if n < 0 {
			break
		}
		if number == wanted {
			return v
		}
		message = message[n:]
	}
	return value{}
}
