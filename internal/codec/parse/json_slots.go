package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// This file lists the keys that logging libraries use for the standard keys of a record.

// A slot is a standard key of a record that a field of a JSON line can fill.
type slot int8

const (
	noSlot slot = iota // the key only identifies the logging library
	slotTime
	slotLevel
	slotMsg
	slotLogger
	slotError
	slotStack
	slotCaller
	numSlots
)

// A dialect is a set of logging libraries, detected by their characteristic keys. Keys that other programs use for ordinary
// fields fill a slot only in the matching dialect.
type dialect uint16

const (
	python  dialect = 1 << iota // logging with a JSON formatter
	bunyan                      // also pino
	logrus                      //
	syslog                      // GELF and journald: levels from 0, the worst, to 7
	docker                      // wraps a line that a container printed
	dotnet                      // Serilog, and the console of .NET
	monolog                     // PHP
	mongodb                     //
)

type jsonKey struct {
	slot    slot
	key     string // in lower case; matched ignoring case
	implies dialect
	needs   dialect // the line must have one of these; 0 for any line
}

// jsonKeys are the keys that may fill each slot. The first that is present and usable wins. All other fields are kept
// unchanged, in their order.
var jsonKeys = [...]jsonKey{
	{slotTime, "time", 0, 0},
	{slotTime, "ts", 0, 0},
	{slotTime, "timestamp", 0, 0},
	{slotTime, "@timestamp", 0, 0},
	{slotTime, "asctime", python, 0},
	{slotTime, "@t", dotnet, 0},
	{slotTime, "datetime", 0, 0},
	{slotTime, "instant", 0, 0},
	{slotTime, "t", 0, mongodb},
	{slotTime, "__realtime_timestamp", syslog, 0},

	{slotLevel, "level", 0, 0},
	{slotLevel, "severity", 0, 0},
	{slotLevel, "levelname", python, 0},
	{slotLevel, "lvl", 0, 0},
	{slotLevel, "log.level", 0, 0},
	{slotLevel, "@level", 0, 0},
	{slotLevel, "@l", dotnet, 0},
	{slotLevel, "level_name", monolog, 0},
	{slotLevel, "loglevel", dotnet, 0},
	{slotLevel, "priority", 0, syslog},
	{slotLevel, "s", 0, mongodb},
	{slotLevel, "levelno", python, 0},

	{slotMsg, "msg", 0, 0},
	{slotMsg, "message", 0, 0},
	{slotMsg, "@message", 0, 0},
	{slotMsg, "short_message", syslog, 0},
	{slotMsg, "@m", dotnet, 0},
	{slotMsg, "renderedmessage", dotnet, 0},
	{slotMsg, "@mt", dotnet, 0},
	{slotMsg, "messagetemplate", dotnet, 0},
	{slotMsg, "event", 0, 0},
	{slotMsg, "textpayload", 0, 0},
	{slotMsg, "log", 0, docker},
	{slotMsg, "fields", 0, 0},

	{slotLogger, "logger", 0, 0},
	{slotLogger, "logger_name", 0, 0},
	{slotLogger, "loggername", 0, 0},
	{slotLogger, "log.logger", 0, 0},
	{slotLogger, "@module", 0, 0},
	{slotLogger, "sourcecontext", 0, 0},
	{slotLogger, "name", 0, python | bunyan}, // no longer a field then, so a redaction rule for the key "name" misses it
	{slotLogger, "category", 0, dotnet},
	{slotLogger, "channel", 0, monolog},
	{slotLogger, "c", 0, mongodb},

	{slotError, "error", 0, 0},
	{slotError, "err", 0, 0},
	{slotError, "thrown", 0, 0},

	{slotStack, "stack", 0, 0},
	{slotStack, "stacktrace", 0, 0},
	{slotStack, "stack_trace", 0, 0},
	{slotStack, "exc_info", python, 0},
	{slotStack, "exception", 0, 0},
	{slotStack, "@x", dotnet, 0},

	{slotCaller, "caller", 0, 0},
	{slotCaller, "source", 0, 0},
	{slotCaller, "file", 0, logrus},
	{slotCaller, "pathname", 0, python},
	{slotCaller, "filename", 0, python},

	{noSlot, "lineno", python, 0},
	{noSlot, "hostname", bunyan, 0},
	{noSlot, "pid", 0, 0},
	{noSlot, "func", logrus, 0},
	{noSlot, "stream", docker, 0},
	{noSlot, "syslog_identifier", syslog, 0},
	{noSlot, "ctx", mongodb, 0},
}

// keysByLen groups the indexes of jsonKeys by key length. Few keys share a length.
var keysByLen = func() (byLen [24][]int) {
	for i, k := range jsonKeys {
		byLen[len(k.key)] = append(byLen[len(k.key)], i)
	}
	return byLen
}()

var logKeyIndex = keyIndex([]byte("log"))

// keyIndex returns the index of a key in jsonKeys, or -1.
func keyIndex(key []byte) int {
	if len(key) < len(keysByLen) {
		for _, i := range keysByLen[len(key)] {
			k := jsonKeys[i].key
			if k[0]|0x20 == key[0]|0x20 && bytes.EqualFold(key, jsonline.UnsafeBytes(k)) {
				return i
			}
		}
	}
	return -1
}

// IsErrorOrStackKey reports whether a field of a JSON line can become the record's error or stack.
func IsErrorOrStackKey(key string) bool {
	i := keyIndex(jsonline.UnsafeBytes(key))
	return i >= 0 && (jsonKeys[i].slot == slotError || jsonKeys[i].slot == slotStack)
}
