package parse

import (
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// parsePythonRecord starts dst from a record sent by the Python module, whose keys are fixed, so that no heuristics are needed. It
// returns false if raw is not a JSON object.
//
//	time    microseconds since 1970
//	level   Python's number
//	fields  an object: the call's extra, whose keys cannot displace the record's own
//	cut     the bytes of JSON that were cut from the string before it; it may occur several times
//	logger, msg, error, error_type, stack, caller  strings
func parsePythonRecord(dst *encode.Line, raw []byte) bool {
	var micros int64
	var level, cutLen int
	var logger, msg, fields, failure, failureType, stack, caller []byte
	if !jsonline.ScanObject(raw, func(key, value []byte) {
		switch string(key) {
		case "time":
			micros, _ = strconv.ParseInt(unsafeString(value), 10, 64)
		case "level":
			level, _ = parseUint(value)
		case "cut":
			n, _ := strconv.Atoi(unsafeString(value))
			cutLen += n
		case "logger":
			logger = jsonline.Unquote(value)
		case "msg":
			msg = jsonline.Unquote(value)
		case "fields":
			fields = value
		case "error":
			failure = value
		case "error_type":
			failureType = value
		case "stack":
			stack = jsonline.Unquote(value)
		case "caller":
			caller = jsonline.Unquote(value)
		}
	}) {
		return false
	}
	if failure != nil || stack != nil { // as in a printed trace
		msg = encode.RedactURLBytes(msg)
		stack = encode.RedactURLBytes(stack)
	}
	dst.Start(time.UnixMicro(micros), record.Trace+record.Level(min(level, 50)/10), unsafeString(logger), unsafeString(msg))
	dst.AddClipped(cutLen)
	if failure != nil {
		dst.Raw("error", encode.RedactURLBytes(failure))
		dst.Raw("error_type", failureType)
	}
	if fields != nil {
		addObjectFields(dst, fields)
	}
	dst.Stack(unsafeString(stack))
	dst.Caller(unsafeString(caller), 0)
	return true
}

func addObjectFields(dst *encode.Line, object []byte) {
	s := jsonline.Scanner{Data: object}
	for key, value, ok := s.Next(); ok; key, value, ok = s.Next() {
		name := unsafeString(jsonline.Unescape(key))
		if name == "pid" { // the relay adds the real one
			name = "fields.pid"
		}
		dst.Scanned(name, value, s.Canonical)
	}
}
