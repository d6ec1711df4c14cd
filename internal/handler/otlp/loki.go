package otlp

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"hash/crc32"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/handler/export"
)

const (
	lokiPath = "/otlp/v1/logs"

	// lokiSpan is how far a worker's records may advance in time within one request to Loki.
	//
	// Loki stores the valid records of a request that it fails (pkg/distributor/distributor.go), so those are sent again. By
	// default it refuses a record that is an hour behind the newest of its stream (pkg/ingester/stream.go), even if it has that
	// record already. The rest of the hour allows for records that are out of order.
	lokiSpan = 50 * time.Minute

	// The ranges of the two parts of lokiOffset. Together they stay below a millisecond.
	lokiRunOffsets = 100_000
	lokiSeqOffsets = 900_000
)

// hasLokiPath reports whether a URL has the path of Loki's OTLP endpoint. Only that is known before the first request.
func hasLokiPath(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Path == lokiPath
}

// lokiOffset returns the nanoseconds that are added to a record's time. Records often share one: the lines of one read do, and
// those of a logger that prints seconds. Loki sorts such records by their labels (pkg/iter/entry_iterator.go), and before 3.7
// keeps only one of those with the same message (pkg/chunkenc/unordered.go).
//
// The offset grows with seq, which keeps a run's order except where it wraps around. The run's part separates the runs of one
// worker, which share a stream. Nothing else may enter it, and it must not change between versions: Loki recognises a resent
// record by its time.
func lokiOffset(run []byte, seq uint64) uint64 {
	return uint64(crc32.ChecksumIEEE(run)%lokiRunOffsets) + seq%lokiSeqOffsets
}

// lokiRateLimit matches the tenant's rate and the request's size in RateLimitedErrorMsg (pkg/validation/validate.go).
var lokiRateLimit = lazyregexp.New(`\(limit: (\d+) bytes/sec\) while attempting to ingest '\d+' lines totaling '(\d+)' bytes`)

// classifyLokiError marks the responses that a request's size may have caused. Loki flattens nested fields, so a request can grow
// to several times its size. body is the whole response, since the error's reason is shortened and redacted.
func classifyLokiError(err error, body []byte) error {
	status, ok := errors.AsType[export.StatusError](err)
	if !ok {
		return err
	}
	switch status.Status {
	case http.StatusServiceUnavailable: // also for gRPC's limit on a message between Loki's components
		status.TooLarge = bytes.Contains(body, []byte("larger than max"))
	case http.StatusTooManyRequests:
		status.Refill = lokiRefill(body)
	}
	return status
}

// lokiRefill returns how long Loki's rate limit needs to make room for a refused request, or 0 if the response has another cause.
func lokiRefill(body []byte) time.Duration {
	if bytes.Contains(body, []byte("Per stream rate limit exceeded")) {
		return time.Minute // it does not give the request's size; by default a stream's burst refills in five seconds
	}
	match := lokiRateLimit.FindStringSubmatch(string(body))
	if match == nil {
		return 0
	}
	rate, _ := strconv.ParseFloat(match[1], 64)
	size, _ := strconv.ParseFloat(match[2], 64)
	if rate == 0 { // the tenant is blocked
		return 0
	}
	return time.Duration(min(size/rate, time.Hour.Seconds()) * float64(time.Second))
}

// A lokiStream identifies a stream by its labels. By default Loki makes a label of both resource attributes that a request has.
type lokiStream struct{ app, worker string }

func lokiStreamOf(line []byte) lokiStream {
	trailer, _ := jsonline.ScanTrailer(line)
	return lokiStream{string(trailer.App), string(trailer.Worker)}
}

// countWithinSpan returns the number of leading lines in which no record is more than span after its worker's first.
func countWithinSpan(lines [][]byte, span time.Duration) int {
	starts := map[lokiStream]time.Time{}
	for i, line := range lines {
		head, _ := jsonline.ScanHead(line)
		var t time.Time
		if t.UnmarshalText(head.Time) != nil {
			continue
		}
		stream := lokiStreamOf(line)
		if start, seen := starts[stream]; !seen {
			starts[stream] = t
		} else if t.Sub(start) > span {
			return i
		}
	}
	return len(lines)
}

// sendToLoki sends lines in the requests of splitByStream, and stops at the first that fails. The exporter then retries all of
// the lines, so those that Loki has accepted are remembered and left out. Their copies would stay, and use up its rate limit.
// Loki drops a copy only while the original is in the stream's open block. Metric queries such as count_over_time count the other
// copies, and log queries hide them unless Loki has sharded the stream.
func (s *sink) sendToLoki(ctx context.Context, lines [][]byte) (export.Result, error) {
	total := export.Result{Durable: true} // Loki's write-ahead log is on by default
	isRetry := len(s.accepted) > 0        // otherwise no digest is computed
	rest := slices.DeleteFunc(slices.Clone(lines), func(line []byte) bool { return isRetry && s.accepted[digest(line)] })
	if len(rest) == 0 { // the exporter takes a success as proof that Loki works, so it needs a request
		rest = lines
	}
	parts := splitByStream(rest)
	for i, part := range parts {
		r, err := s.post(ctx, part)
		total.Bytes += r.Bytes
		if err != nil {
			for _, line := range slices.Concat(parts[:i]...) {
				s.accepted[digest(line)] = true
			}
			return total, err
		}
		total.Rejected += r.Rejected
		total.Message = cmp.Or(r.Message, total.Message)
	}
	if isRetry {
		for _, line := range lines {
			delete(s.accepted, digest(line))
		}
	}
	return total, nil
}

// digest identifies a line. It is short, because the state file may hold one for each line of a batch.
func digest(line []byte) string {
	sum := sha256.Sum256(line)
	return base64.RawStdEncoding.EncodeToString(sum[:12])
}

// Accepted implements export.Sink.
func (s *sink) Accepted() string { return strings.Join(slices.Sorted(maps.Keys(s.accepted)), " ") }

// SetAccepted implements export.Sink.
func (s *sink) SetAccepted(digests string) {
	clear(s.accepted)
	for d := range strings.FieldsSeq(digests) {
		s.accepted[d] = true
	}
}

// splitByStream divides lines into requests, and keeps the order within each stream.
//
// Of a request with several streams, Loki reports the result of only one (pkg/ingester/instance.go). So each stream with at least
// a tenth of the lines gets a request of its own. The smaller streams share one, so that many workers do not cost many requests.
// The largest request comes first: a limit is most likely to refuse that one, and then nothing has been sent in vain.
func splitByStream(lines [][]byte) [][][]byte {
	streams := make([]lokiStream, len(lines))
	counts := map[lokiStream]int{}
	for i, line := range lines {
		streams[i] = lokiStreamOf(line)
		counts[streams[i]]++
	}
	var requests [][][]byte
	requestOf := map[lokiStream]int{} // an index into requests; the small streams share the zero key
	for i, stream := range streams {
		if counts[stream]*10 < len(lines) {
			stream = lokiStream{}
		}
		at, found := requestOf[stream]
		if !found {
			at = len(requests)
			requestOf[stream] = at
			requests = append(requests, nil)
		}
		requests[at] = append(requests[at], lines[i])
	}
	slices.SortStableFunc(requests, func(a, b [][]byte) int { return cmp.Compare(len(b), len(a)) })
	return requests
}
