package otlpin

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

const (
	retryAfter      = "2"         // seconds
	maxDiscardBytes = 8 * maxBody // bytes of a refused request's body
)

// A refusal is an error response. Of the statuses used here, senders retry only 503.
type refusal struct {
	status int
	reason string
}

func (r *refusal) Error() string { return r.reason }

var (
	errBusy           = &refusal{http.StatusServiceUnavailable, "too many requests are in progress"}
	errBodyTooLong    = &refusal{http.StatusRequestEntityTooLarge, "the body has more than 32 MiB; send smaller batches"}
	errTooManyRecords = &refusal{
		http.StatusRequestEntityTooLarge,
		"too many records or resources: with the attributes that each record repeats, they may take 128 MiB; send smaller batches",
	}
	errGRPC = &refusal{
		http.StatusUnsupportedMediaType,
		"gRPC is not supported; set OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf, or use the OTLP/HTTP exporter",
	}
)

// refusalOf returns the refusal in err. Any other error counts as a malformed request.
func refusalOf(err error) *refusal {
	r, _ := errors.AsType[*refusal](err)
	return cmp.Or(r, &refusal{http.StatusBadRequest, strings.ToValidUTF8("malformed request: "+err.Error(), "?")})
}

// writeSuccess writes an ExportLogsServiceResponse. A warning is a partial success that rejects no record.
func writeSuccess(w http.ResponseWriter, contentType, warning string) {
	var body []byte
	switch {
	case contentType == typeJSON && warning == "":
		body = []byte("{}\n")
	case contentType == typeJSON:
		body = append(jsonline.AppendString([]byte(`{"partialSuccess":{"errorMessage":`), warning), "}}\n"...)
	case warning != "":
		body = protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), encodeStatusMessage(warning))
	}
	w.Header().Set("Content-Type", contentType)
	_, _ = w.Write(body)
}

// writeRefusal writes a google.rpc.Status.
func writeRefusal(w http.ResponseWriter, r *http.Request, contentType string, refused *refusal) {
	if refused == errGRPC && r.ProtoMajor == 2 { // gRPC clients show these headers, but not a body
		w.Header().Set("Content-Type", typeGRPC)
		w.Header().Set("Grpc-Status", "12") // UNIMPLEMENTED
		w.Header().Set("Grpc-Message", refused.reason)
		return
	}
	if refused.status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", retryAfter)
	}
	body := encodeStatusMessage(refused.reason)
	if contentType != typeProtobuf {
		contentType, body = typeJSON, append(jsonline.AppendString([]byte(`{"message":`), refused.reason), "}\n"...)
	}
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	if r.ProtoMajor == 1 && r.ContentLength != 0 {
		w.Header().Set("Connection", "close")
		defer discardBody(w, r)
	}
	w.WriteHeader(refused.status)
	_, _ = w.Write(body)
}

// discardBody flushes the response, then reads the rest of the request, for at most the server's ReadTimeout. Many clients
// do not read the response until they have sent everything. If the connection closed earlier, they would see a broken pipe
// instead of the cause.
func discardBody(w http.ResponseWriter, r *http.Request) {
	c := http.NewResponseController(w)
	if c.EnableFullDuplex() == nil && c.Flush() == nil {
		_, _ = io.CopyN(io.Discard, r.Body, maxDiscardBytes)
	}
}

// encodeStatusMessage encodes the text of a Status or an ExportLogsPartialSuccess, which is field 2 in both.
func encodeStatusMessage(text string) []byte {
	return protowire.AppendString(protowire.AppendTag(nil, 2, protowire.BytesType), strings.ToValidUTF8(text, "?"))
}
