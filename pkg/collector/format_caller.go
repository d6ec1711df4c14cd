package collector

import (
	"bytes"
	"reflect"
	"runtime"
	"strconv"
	"strings"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/record"
)

// A callerChoice decides whether the formatter of one handler gets Entry.Caller. Some formatters need it. Others fail
// on its empty Function, or print it beside Data["caller"].
//
// The formatter's type gives the first guess. A record on which that goes wrong is formatted the other way too, and the
// better way is final: a formatter may have state, so it must not get every record twice.
//
// Caller.File is the last directory and the file's name. Caller is nil if the record has no caller, as with logbraid's
// own records and printed output. It is also nil at first for logrus's two formatters, which print Data["caller"], and
// for a formatter that has one of those in a field, embedded or not.
type callerChoice struct {
	custom     customFormat
	withCaller bool
	final      bool
}

func newCallerChoice(custom customFormat) *callerChoice {
	// logrus's formatters would repeat the caller as "file", and rename the program's field of that name.
	wraps := wrapsLogrusFormatter(reflect.ValueOf(custom.formatter), maxWrapperDepth)
	return &callerChoice{custom: custom, withCaller: !wraps}
}

func (c *callerChoice) format(r record.Record) ([]byte, error) {
	out, err := c.custom.format(r, c.withCaller)
	switch {
	case c.final || r.Caller == "":
		return out, err
	case err != nil:
		return c.retryFailure(r, err)
	case c.withCaller && bytes.Count(out, []byte(r.Caller)) > max(1, bytes.Count(r.Line, []byte(r.Caller))):
		return c.retryRepetition(r, out), nil
	}
	return out, nil
}

// retryFailure takes a record on which the formatter has failed.
func (c *callerChoice) retryFailure(r record.Record, failure error) ([]byte, error) {
	out, err := c.custom.format(r, !c.withCaller)
	if err != nil {
		return nil, failure
	}
	if !isPanic(failure) { // an error may be temporary, and then says nothing about the caller
		out = bytes.Clone(out)
		if again, err := c.custom.format(r, c.withCaller); err == nil {
			return again, nil
		}
	}
	c.withCaller = !c.withCaller
	c.final = true
	return out, nil
}

// retryRepetition takes a record whose output repeats the call site.
func (c *callerChoice) retryRepetition(r record.Record, repeated []byte) []byte {
	c.final = true
	repeated = bytes.Clone(repeated) // the formatter may reuse its buffer
	out, err := c.custom.format(r, false)
	if err != nil || !bytes.Contains(out, []byte(r.Caller)) {
		return repeated
	}
	c.withCaller = false
	return out
}

// maxWrapperDepth ends the search among formatters that refer to each other.
const maxWrapperDepth = 4

// wrapsLogrusFormatter reports whether v is one of logrus's two formatters, or a formatter with one in its fields.
func wrapsLogrusFormatter(v reflect.Value, depth int) bool {
	if v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	v = reflect.Indirect(v)
	if v.Kind() != reflect.Struct || !reflect.PointerTo(v.Type()).Implements(reflect.TypeFor[logrus.Formatter]()) {
		return false
	}
	if v.Type() == reflect.TypeFor[logrus.TextFormatter]() || v.Type() == reflect.TypeFor[logrus.JSONFormatter]() {
		return true
	}
	for i := range v.NumField() {
		if depth > 0 && wrapsLogrusFormatter(v.Field(i), depth-1) {
			return true
		}
	}
	return false
}

// callerFrame parses a record's caller, which is FILE:LINE or FILE. It returns nil if there is none.
func callerFrame(caller string) *runtime.Frame {
	if caller == "" {
		return nil
	}
	colon := strings.LastIndexByte(caller, ':')
	line, err := strconv.Atoi(caller[colon+1:])
	if colon < 0 || err != nil {
		return &runtime.Frame{File: caller}
	}
	return &runtime.Frame{File: caller[:colon], Line: line}
}
