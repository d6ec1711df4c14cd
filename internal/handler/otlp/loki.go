package otlp

import (
	"bytes"
	"cmp"
	"errors"
	"hash/crc32"
	"net/http"
	"net/url"
	"slices"
	"strconv"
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

// countWithinSpan returns the number of leading lines in which no record is more than span after its worker's first.
func countWithinSpan(lines [][]byte, span time.Duration) int {
	starts := map[string]time.Time{}
	var stream []byte
	for i, line := range lines {
		head, _ := jsonline.ScanHead(line)
		var t time.Time
		if t.UnmarshalText(head.Time) != nil {
			continue
		}
		trailer, _ := jsonline.ScanTrailer(line)
		stream = append(append(append(stream[:0], trailer.App...), 0), trailer.Worker...)
		if start, seen := starts[string(stream)]; !seen {
			starts[string(stream)] = t
		} else if t.Sub(start) > span {
			return i
		}
	}
	return len(lines)
}

// splitByStream divides lines into requests. Of a request with several streams, Loki reports only what happened to one
// (pkg/ingester/instance.go). So each stream with at least a tenth of the lines gets a request of its own. The small streams
// share one request, which keeps the number of requests low with many workers.
func splitByStream(lines [][]byte) (requests [][][]byte) {
	streamOf := func(line []byte) [2]string {
		trailer, _ := jsonline.ScanTrailer(line)
		return [2]string{string(trailer.App), string(trailer.Worker)}
	}
	counts := map[[2]string]int{}
	for _, line := range lines {
		counts[streamOf(line)]++
	}
	index := map[[2]string]int{}
	for _, line := range lines {
		key := streamOf(line)
		if counts[key]*10 < len(lines) {
			key = [2]string{}
		}
		if _, seen := index[key]; !seen {
			index[key], requests = len(requests), append(requests, nil)
		}
		requests[index[key]] = append(requests[index[key]], line)
	}
	// A limit most likely refuses the largest, and the requests before a refused one are sent again.
	slices.SortStableFunc(requests, func(a, b [][]byte) int { return cmp.Compare(len(b), len(a)) })
	return requests
}
