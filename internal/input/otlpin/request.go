package otlpin

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

const (
	maxNameLen = 255 // of an app or a worker, as for a publisher
	// batchBytes is the size at which a message is closed.
	batchBytes = 256 << 10
	// A round is a set of messages that are in flight together. It has at most one per app and worker, which preserves their
	// order.
	maxInFlightBytes    = 1 << 20
	maxInFlightMessages = 256

	minLineLen        = 80  // bytes of a line without logger, message and fields
	memoryPerResource = 128 // bytes of memory needed to track a resource
	memoryPerLineByte = 8   // bytes of memory needed to encode one byte: an escape takes six, and buffers have spare capacity
)

// An identity is the app and worker that a resource's records belong to.
type identity struct{ app, worker string }

// A natsMessage is JSON lines of one app and worker.
type natsMessage struct {
	identity
	lines []byte
}

// A converter turns one request into messages.
type converter struct {
	protoReader
	now             time.Time
	maxPayload      int
	send            func(round []natsMessage) error
	err             error // the error from send
	pendingMessages []natsMessage
	pendingBytes    int
	malformedCount  int // number of malformed records
	firstFault      string

	identity
	loggerName       string
	sharedAttributes []pair // attributes of the resource, then of the scope
	line             *encode.Line
	attributes       []pair // attributes of the current record
	scratch          []byte
}

// convertAndSend sends the records of an ExportLogsServiceRequest, in order for each app and worker. It keeps only one round of
// lines in memory at a time. It calls reserve with the memory that it needs, and reserve may refuse the request. After the
// first call of send, only send can fail.
func convertAndSend(
	request []byte, maxPayload int, reserve func(bytes int) error, send func(round []natsMessage) error,
) (warning string, err error) {
	c := converter{now: time.Now(), maxPayload: maxPayload, send: send, line: encode.GetLine()}
	defer c.line.Free()
	groups, err := c.groupResources(request, reserve)
	if err != nil {
		return "", err
	}
	for _, resources := range groups {
		for _, resource := range resources {
			for record := range c.records(resource) {
				c.add(c.convertRecord(record))
				if c.err != nil {
					return "", c.err
				}
			}
		}
	}
	c.flush()
	if c.malformedCount > 0 {
		warning = fmt.Sprintf("records that were cut, and marked with %s: %d; the first: %s", faultKey, c.malformedCount, c.firstFault)
	}
	return warning, c.err
}

// groupResources returns the ResourceLogs that have records, grouped by app and worker. It fails if the request cannot be split into
// records, or has too many.
func (c *converter) groupResources(request []byte, reserve func(bytes int) error) (groups [][][]byte, err error) {
	index, repeated, largest := map[identity]int{}, 0, 0
	for f := range c.submessages(request, tagRequestResources) {
		before := repeated
		for record := range c.records(f) {
			n := minLineLen + len(c.loggerName)
			for _, p := range c.sharedAttributes {
				n += len(`"":0,`) + len(p.key) + len(p.value.bytes)
			}
			repeated, largest = repeated+min(n, c.maxPayload), max(largest, n+len(record))
			if repeated > maxRepeatedBytes {
				return nil, errTooManyRecords
			}
		}
		if repeated == before {
			continue
		}
		if err := reserve(memoryPerResource); err != nil {
			return nil, err
		}
		i, known := index[c.identity]
		if !known {
			i, groups = len(groups), append(groups, nil)
			index[c.identity] = i
		}
		groups[i] = append(groups[i], f)
	}
	if c.framingErr != nil {
		return nil, c.framingErr
	}
	return groups, reserve(min(len(request)+repeated, maxInFlightBytes) + memoryPerLineByte*min(largest, c.maxTotalValueBytes()))
}

// records yields the LogRecords of a ResourceLogs, whose fields may come in any order. Before each, it sets the converter's
// identity, logger and shared attributes, and the fault of the resource or scope.
func (c *converter) records(resource []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		c.readResource(resource)
		resourceAttrs, resourceFault := len(c.sharedAttributes), c.fault
		for scope := range c.submessages(resource, tagScopeLogs) {
			c.sharedAttributes, c.fault = c.sharedAttributes[:resourceAttrs], resourceFault
			c.readScope(scope)
			scopeFault := c.fault
			for record := range c.submessages(scope, tagLogRecords) {
				c.fault = scopeFault
				if !yield(record) {
					return
				}
			}
		}
	}
}

func (c *converter) readResource(message []byte) {
	c.sharedAttributes, c.fault = c.sharedAttributes[:0], ""
	for f := range c.fields(message) {
		if f.tag == tagResource {
			c.sharedAttributes = c.appendPairs(c.sharedAttributes, f.bytes, tagResourceAttributes)
		}
	}
	c.app = escapeReservedName(clipName(cmp.Or(stringAttribute(c.sharedAttributes, "service.name"), "unknown_service")))
	c.worker = clipName(cmp.Or(
		stringAttribute(c.sharedAttributes, "service.instance.id"),
		stringAttribute(c.sharedAttributes, "host.name"),
		"otlp",
	))
	c.sharedAttributes = slices.DeleteFunc(c.sharedAttributes, func(p pair) bool {
		switch p.key {
		case "service.name":
			return c.app == string(p.value.bytes)
		case "service.instance.id":
			return c.worker == string(p.value.bytes)
		case "process.command_args", "process.command_line", "container.command_args", "container.command_line":
			return true // SDKs add these unasked, and arguments may hold secrets
		}
		return strings.HasPrefix(p.key, "telemetry.sdk.") || strings.HasPrefix(p.key, "telemetry.distro.")
	})
}

func (c *converter) readScope(message []byte) {
	c.loggerName = ""
	for f := range c.fields(message) {
		if f.tag != tagScope {
			continue
		}
		for member := range c.fields(f.bytes) {
			switch member.tag {
			case tagScopeName:
				c.loggerName = escapeReservedName(string(member.bytes))
			case tagScopeAttributes:
				c.sharedAttributes = c.appendPair(c.sharedAttributes, member.bytes)
			}
		}
	}
}

// add appends a record's body to the last message, or to a new one.
func (c *converter) add(body []byte) {
	if c.fault != "" {
		c.malformedCount, c.firstFault = c.malformedCount+1, cmp.Or(c.firstFault, c.fault)
	}
	n, last := len(body)+len("}\n"), len(c.pendingMessages)-1
	same := last >= 0 && c.pendingMessages[last].identity == c.identity
	if !same || len(c.pendingMessages[last].lines)+n > min(batchBytes, c.maxPayload) {
		if same || c.pendingBytes+n > maxInFlightBytes || len(c.pendingMessages) == maxInFlightMessages {
			c.flush()
		}
		last, c.pendingMessages = len(c.pendingMessages), append(c.pendingMessages, natsMessage{identity: c.identity})
	}
	c.pendingMessages[last].lines = append(append(c.pendingMessages[last].lines, body...), "}\n"...)
	c.pendingBytes += n
}

func (c *converter) flush() {
	if len(c.pendingMessages) > 0 {
		c.err = c.send(c.pendingMessages)
	}
	c.pendingMessages, c.pendingBytes = nil, 0
}

// stringAttribute returns the value of a string attribute, truncated to batchBytes, or "" if there is none.
func stringAttribute(attributes []pair, key string) string {
	for _, p := range attributes {
		if p.key == key && p.value.tag == tagValueString {
			return string(p.value.bytes[:min(len(p.value.bytes), batchBytes)])
		}
	}
	return ""
}

func clipName(name string) string { return strings.ToValidUTF8(jsonline.Clip(name, maxNameLen), "?") }

// escapeReservedName renames an app or a logger that has logbraid's own name, because readers trust such records as statements
// about the log itself.
func escapeReservedName(name string) string {
	if name == wire.OwnLogger {
		return "otlp." + name
	}
	return name
}
