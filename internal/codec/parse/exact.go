package parse

import (
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// adoptExact starts dst from a record sent by the Python module, whose keys are fixed, so that no heuristics are needed. It
// returns false if raw is not a JSON object.
//
//	time    microseconds since 1970
//	level   Python's number
//	fields  an object: the call's extra, whose keys cannot displace the record's own
//	logger, msg, error, error_type, stack, caller  strings
func adoptExact(dst *encode.Line, raw []byte) bool {
	var micros int64
	var level int
	var logger, msg, fields, failure, failureType, stack, caller []byte
	if !jsonline.ScanObject(raw, func(key, value []byte) {
		switch string(key) {
		case "time":
			micros, _ = strconv.ParseInt(textOf(value), 10, 64)
		case "level":
			level, _ = wholeNumber(value)
		case "logger":
			logger = content(value)
		case "msg":
			msg = content(value)
		case "fields":
			fields = value
		case "error":
			failure = value
		case "error_type":
			failureType = value
		case "stack":
			stack = content(value)
		case "caller":
			caller = content(value)
		}
	}) {
		return false
	}
	dst.Start(time.UnixMicro(micros), record.Trace+record.Level(min(level, 50)/10), textOf(logger), textOf(msg))
	if failure != nil {
		dst.Raw("error", failure)
		dst.Raw("error_type", failureType)
	}
	if fields != nil {
		adoptFields(dst, fields)
	}
	dst.Stack(textOf(stack))
	dst.Caller(textOf(caller), 0)
	return true
}

func adoptFields(dst *encode.Line, object []byte) {
	jsonline.ScanObject(object, func(key, value []byte) {
		name := textOf(jsonline.Unescape(key))
		if name == "pid" { // the relay adds the real one
			name = "fields.pid"
		}
		dst.Raw(name, value)
	})
}
