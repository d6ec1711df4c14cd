package otlpin

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

const (
	maxName = 255 // of an app or a worker, as for a publisher
	// batchSize is the size at which a message is closed.
	batchSize = 256 << 10
)

// A message is JSON lines of one app and worker.
type message struct {
	app, worker string
	lines       []byte
}

// A converter turns one request into messages.
type converter struct {
	reader
	now        time.Time
	maxMessage int
	hold       func(bytes int) error
	messages   []message
	total      int // bytes of lines

	app, worker, logger string
	shared              []pair // attributes of the resource, then of the scope
	line                *encode.Line
	attributes          []pair // of the record
	scratch             []byte
}

// convert returns the records of an ExportLogsServiceRequest in their order. hold is told of the bytes that they take, and may
// end the conversion.
func convert(request []byte, maxMessage int, hold func(bytes int) error) ([]message, error) {
	c := converter{now: time.Now(), maxMessage: maxMessage, hold: hold, line: encode.GetLine()}
	defer c.line.Free()
	for f := range c.fields(request) {
		if f.tag == requestResources {
			c.resources(f.bytes)
		}
	}
	return c.messages, c.err
}

// resources converts a ResourceLogs. Its fields may come in any order.
func (c *converter) resources(message []byte) {
	c.shared = c.shared[:0]
	for f := range c.fields(message) {
		if f.tag == resourcesResource {
			c.shared = c.appendPairs(c.shared, f.bytes, resourceAttributes)
		}
	}
	c.app = notOurs(clipName(cmp.Or(textOf(c.shared, "service.name"), "unknown_service")))
	c.worker = clipName(cmp.Or(textOf(c.shared, "service.instance.id"), textOf(c.shared, "host.name"), "otlp"))
	c.shared = slices.DeleteFunc(c.shared, func(p pair) bool {
		named := p.key == "service.name" && c.app == string(p.value.bytes) || p.key == "service.instance.id" && c.worker == string(p.value.bytes)
		return named || strings.HasPrefix(p.key, "telemetry.sdk.") || strings.HasPrefix(p.key, "telemetry.distro.")
	})
	ofResource := len(c.shared)
	for f := range c.fields(message) {
		if f.tag == resourcesScopes {
			c.shared = c.shared[:ofResource]
			c.scopes(f.bytes)
		}
	}
}

// scopes converts a ScopeLogs.
func (c *converter) scopes(message []byte) {
	c.logger = ""
	for f := range c.fields(message) {
		if f.tag != scopesScope {
			continue
		}
		for member := range c.fields(f.bytes) {
			switch member.tag {
			case scopeName:
				c.logger = notOurs(string(member.bytes))
			case scopeAttributes:
				c.shared = c.appendPair(c.shared, member.bytes)
			}
		}
	}
	for f := range c.fields(message) {
		if f.tag == scopesRecords {
			c.add(c.record(f.bytes))
		}
	}
}

// add appends a record's body to the last message, or to a new one.
func (c *converter) add(body []byte) {
	n := len(body) + len("}\n")
	last := len(c.messages) - 1
	if last < 0 || c.messages[last].app != c.app || c.messages[last].worker != c.worker || len(c.messages[last].lines)+n > min(batchSize, c.maxMessage) {
		c.messages, last = append(c.messages, message{app: c.app, worker: c.worker}), last+1
	}
	c.messages[last].lines = append(append(c.messages[last].lines, body...), "}\n"...)
	c.total += n
	if c.total > maxRecords {
		c.fail(errTooMany)
	}
	if err := c.hold(n); err != nil {
		c.fail(err)
	}
}

// textOf returns an attribute that is a string; "" if there is none.
func textOf(attributes []pair, key string) string {
	for _, p := range attributes {
		if p.key == key && p.value.tag == valueString {
			return string(p.value.bytes)
		}
	}
	return ""
}

func clipName(name string) string { return strings.ToValidUTF8(jsonline.Clip(name, maxName), "?") }

// notOurs renames an app or a logger that has logbraid's own name: readers believe what such records say about the log.
func notOurs(name string) string {
	if name == wire.OwnLogger {
		return "otlp." + name
	}
	return name
}
