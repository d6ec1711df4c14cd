// Package otlp is the export.Sink for the OpenTelemetry protocol over HTTP (opentelemetry-proto, docs/specification.md).
// Each record carries a log.record.uid, by which a receiver can recognise a duplicate.
//
//	otlp.go        sends a request and parses the response
//	request.go     encodes records as protobuf
//	loki.go        what Loki needs: distinct times, requests divided by time and stream, and its errors understood
//	trace.go       trace and span IDs
//	attributes.go  keys and sizes that receivers accept; preserves values that the protocol cannot carry
package otlp

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/klauspost/compress/gzip"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/internal/handler/export"
)

const protobufContentType = "application/x-protobuf"

type sink struct {
	*export.Client
	request    request
	gzipWriter *gzip.Writer
	accepted   map[string]bool // the digests of lines that Loki accepted in a Send that then failed
}

// NewSink returns a Sink that posts gzipped protobuf.
func NewSink(e export.Endpoint) export.Sink {
	s := &sink{Client: export.NewClient(e), request: request{toLoki: hasLokiPath(e.URL)}, accepted: map[string]bool{}}
	s.gzipWriter, _ = gzip.NewWriterLevel(nil, gzip.BestSpeed)
	s.ParseReason = func(r export.Response) []byte {
		const messageTag = "\x12" // Loki's Status begins with it, and is not labelled as protobuf
		if strings.HasPrefix(r.ContentType, protobufContentType) || bytes.HasPrefix(r.Body, []byte(messageTag)) {
			return findField(r.Body, 2).bytes // the message of a google.rpc.Status
		}
		return r.Body
	}
	return s
}

// Fit implements export.Sink. Other receivers than Loki get no limit, since it costs a sparse backlog many requests.
func (s *sink) Fit(lines [][]byte) int {
	if s.request.toLoki {
		return countWithinSpan(lines, lokiSpan)
	}
	return len(lines)
}

// Send implements export.Sink.
func (s *sink) Send(ctx context.Context, lines [][]byte) (export.Result, error) {
	if s.request.toLoki && len(lines) > 0 {
		return s.sendToLoki(ctx, lines)
	}
	return s.post(ctx, lines)
}

// post sends lines in one request.
func (s *sink) post(ctx context.Context, lines [][]byte) (export.Result, error) {
	s.request.reset()
	for _, line := range lines {
		s.request.add(line)
	}
	s.request.finish()
	var body bytes.Buffer // not reused: after an early response, net/http may still be reading it
	s.gzipWriter.Reset(&body)
	_, err := s.gzipWriter.Write(s.request.buf)
	err = errors.Join(err, s.gzipWriter.Close())
	if err != nil {
		return export.Result{}, err
	}
	result := export.Result{Bytes: body.Len()}
	r, err := s.Post(ctx, http.Header{"Content-Type": {protobufContentType}, "Content-Encoding": {"gzip"}}, body.Bytes())
	switch {
	case err != nil:
		err = classifyLokiError(err, r.Body)
	case strings.HasPrefix(r.ContentType, protobufContentType):
		partial := findField(r.Body, 1).bytes
		result.Rejected, result.Message = int(findField(partial, 1).varint), s.Redact(string(findField(partial, 2).bytes))
	case r.IsHTML():
		err = export.StatusError{Status: http.StatusOK, Reason: "a web page, not an OTLP response; check the address and the credentials"}
	}
	return result, err
}

// A protoValue holds a protobuf field: number for a varint, bytes for a length-delimited field.
type protoValue struct {
	varint uint64
	bytes  []byte
}

// findField returns a field of a protobuf message, or the zero value if the field is absent or the message is malformed.
func findField(message []byte, wanted protowire.Number) protoValue {
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			break
		}
		message = message[n:]
		var v protoValue
		switch kind {
		case protowire.VarintType:
			v.varint, n = protowire.ConsumeVarint(message)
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
	return protoValue{}
}
