package otlp

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// A lokiMock follows the source of Loki 3.6, and has its default limits. It refuses the message "large". Like Loki, it stores the
// other records of a request that it answers with 400, and reports the result of only the last stream in a request. Loki takes the
// streams in random order. The mock takes the failed ones first, which is the worst case.
type lokiMock struct {
	rate, burst float64 // of the tenant's token bucket, in bytes
	perStream   bool    // the bucket's refusal has the words of the limit on a stream
	overLimit   string  // the worker whose stream is refused with 429, as at the limit on active streams

	tokens   float64
	filledAt time.Time
	newest   map[string]time.Time // by stream
	entries  map[lokiKey]lokiEntry
	seqs     map[int]bool // of the stored records
}

// Loki 3.6 keeps one record for each key.
type lokiKey struct {
	stream, line string
	nanos        int64
}

type lokiEntry struct {
	lokiKey
	observed int64
	uid      string
	size     int // with flattened attributes
}

func (e lokiEntry) seq() int {
	seq, _ := strconv.Atoi(e.uid[strings.LastIndexByte(e.uid, '-')+1:])
	return seq
}

func (r *rig) respondAsLoki() *lokiMock {
	r.path = lokiPath
	l := &lokiMock{rate: 4 << 20, burst: 6 << 20, newest: map[string]time.Time{}, entries: map[lokiKey]lokiEntry{}, seqs: map[int]bool{}}
	r.respondWith(l.push)
	return l
}

func (l *lokiMock) push(c call) (answer reply) {
	var valid []lokiEntry
	size := 0
	for _, e := range decodeEntries(c.body) {
		switch {
		case time.Unix(0, e.nanos).Before(ago(7 * day)):
			answer = reply{400, nil, statusMessage("entry for stream '{...}' has timestamp too old")}
		case e.line == "large":
			answer = reply{400, nil, statusMessage("stream '{...}' has structured metadata too large")}
		default:
			valid = append(valid, e)
			size += e.size
		}
	}
	if !l.takeTokens(size) {
		return l.throttled(len(valid), size)
	}
	if size > 4<<20 {
		const format = "rpc error: code = ResourceExhausted desc = grpc: received message larger than max (%d vs. 4194304)"
		return reply{503, nil, statusMessage(fmt.Sprintf(format, size))}
	}
	streams := map[string][]lokiEntry{}
	for _, e := range valid {
		streams[e.stream] = append(streams[e.stream], e)
	}
	var last reply
	anyAccepted := false
	for _, entries := range streams {
		last = l.pushStream(entries)
		anyAccepted = anyAccepted || last.status == 0
	}
	if anyAccepted || len(streams) == 0 {
		return answer // Loki validates the records before it divides them, so it does report an invalid one
	}
	return last
}

// pushStream stores the records of one stream.
func (l *lokiMock) pushStream(entries []lokiEntry) (answer reply) {
	if l.overLimit != "" && strings.HasSuffix(entries[0].stream, l.overLimit) {
		return reply{429, nil, statusMessage("maximum active stream limit exceeded")}
	}
	for _, e := range entries {
		at := time.Unix(0, e.nanos)
		if l.newest[e.stream].Sub(at) > time.Hour {
			answer = reply{400, nil, statusMessage("entry too far behind")}
			continue
		}
		if at.After(l.newest[e.stream]) {
			l.newest[e.stream] = at
		}
		if _, duplicate := l.entries[e.lokiKey]; !duplicate && e.line != "export test record" {
			l.entries[e.lokiKey] = e
			l.seqs[e.seq()] = true
		}
	}
	return answer
}

func (l *lokiMock) takeTokens(size int) bool {
	l.tokens = min(l.burst, l.tokens+time.Since(l.filledAt).Seconds()*l.rate)
	l.filledAt = time.Now()
	if float64(size) > l.tokens {
		return false
	}
	l.tokens -= float64(size)
	return true
}

func (l *lokiMock) throttled(lines, size int) reply {
	if l.perStream {
		return reply{429, nil, statusMessage("entry with timestamp ... ignored, reason: 'Per stream rate limit exceeded (limit: 3MB/sec)")}
	}
	const format = "ingestion rate limit exceeded for user fake (limit: %d bytes/sec) while attempting to ingest '%d' lines totaling '%d' bytes"
	return reply{429, nil, statusMessage(fmt.Sprintf(format, int(l.rate), lines, size))}
}

// query returns the records by time. Loki orders those of one time by the text of their labels, which include the UID.
func (l *lokiMock) query() []lokiEntry {
	return slices.SortedFunc(maps.Values(l.entries), func(a, b lokiEntry) int {
		return cmp.Or(cmp.Compare(a.nanos, b.nanos), cmp.Compare(a.uid, b.uid))
	})
}

func decodeEntries(body []byte) (entries []lokiEntry) {
	for _, resource := range repeated(body, tagResourceLogs) {
		stream := string(findField(resource, tagResource).bytes)
		for _, scope := range repeated(resource, tagScopeLogs) {
			for _, rec := range repeated(scope, tagLogRecords) {
				line := findField(findField(rec, tagRecordBody).bytes, tagValueString).bytes
				e := lokiEntry{lokiKey: lokiKey{stream, string(line), fixed64(rec, tagRecordTime)}, observed: fixed64(rec, tagRecordObserved)}
				attributes := repeated(rec, tagRecordAttribute)
				e.uid = string(findField(findField(attributes[len(attributes)-1], tagValue).bytes, tagValueString).bytes)
				e.size = len(line) + flattenedSize(attributes, 0)
				entries = append(entries, e)
			}
		}
	}
	return entries
}

// flattenedSize counts the keys of a nested object with those of its parents, since Loki joins them.
func flattenedSize(pairs [][]byte, prefix int) (size int) {
	for _, pair := range pairs {
		key := prefix + len(findField(pair, tagKey).bytes)
		value := findField(pair, tagValue).bytes
		if object := findField(value, tagValueObject).bytes; object != nil {
			size += flattenedSize(repeated(object, 1), key+len("_"))
		} else {
			size += key + len(value)
		}
	}
	return size
}

// repeated returns each value of a field, without a length prefix.
func repeated(message []byte, wanted protowire.Number) (values [][]byte) {
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		end := n + protowire.ConsumeFieldValue(number, kind, message[n:])
		value := message[n:end]
		message = message[end:]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		if number == wanted {
			values = append(values, value)
		}
	}
	return values
}

func fixed64(message []byte, field protowire.Number) int64 {
	n, _ := protowire.ConsumeFixed64(repeated(message, field)[0])
	return int64(n)
}
