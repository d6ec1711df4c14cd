package otlp

import (
	"net/url"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

const (
	lokiPath = "/otlp/v1/logs"

	// lokiSpan is how far a worker's records may advance in time within one request to Loki.
	//
	// Loki stores the valid records of a request that it fails (pkg/distributor/distributor.go), so those are sent again. By
	// default it refuses a record that is an hour behind the newest of its stream (pkg/ingester/stream.go), even if it has that
	// record already. The rest of the hour allows for records that are out of order.
	lokiSpan = 50 * time.Minute
)

// hasLokiPath reports whether a URL has the path of Loki's OTLP endpoint. Only that is known before the first request.
func hasLokiPath(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Path == lokiPath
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
