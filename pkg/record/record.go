package record

import (
	"encoding/json"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A Record is one log event, decoded from its line in the log. A struct field is zero if the line lacks its key. To
// read the attributes that the program added, use [Record.Str], [Record.Int], [Record.Float] or [Record.Fields].
//
// To write a Record as JSON, use json.RawMessage(r.Line). Do not pass the Record itself to json.Marshal, which would
// hide the program's fields in the base64 of Line.
type Record struct {
	Time   time.Time // by the clock of the worker's machine
	Level  Level
	Logger string // dotted, such as etl.load
	Msg    string
	Error  string // the error's text, or its JSON if it is not a string. See also [Record.Cause]
	Stack  string // a stack trace
	Caller string // the call site, such as load/load.go:88
	Identity
	Seq     uint64 // counts 1, 2, 3, ... within a run; 0 for a foreign record that was read over NATS
	Foreign bool   // sent by a plain NATS client; the loss of such a record cannot be detected

	// Line is the record as it is stored in the log, without its newline. It is the slice that the record was read
	// from, not a copy; [Record.Get] and [Record.Fields] return parts of it.
	Line []byte
}

// Parse reads a line of the log, with or without its newline. The error reports where the line is not valid JSON, or
// which key has an invalid value. In another program's record, which has a time but no run, seq may have any value.
func Parse(line []byte) (Record, error) {
	if n := len(line); n > 0 && line[n-1] == '\n' {
		line = line[:n-1]
	}
	r := Record{Line: line}
	var err error
	valid := jsonline.ScanObject(line, func(key, value []byte) {
		if setErr := r.set(jsonline.Unescape(key), value); setErr != nil && err == nil {
			err = fmt.Errorf("parse record: %s: %w", key, setErr)
		}
	})
	if !valid {
		err = fmt.Errorf("parse record: %w", jsonline.Validate(line))
	}
	if err != nil {
		return Record{}, err
	}
	return r, nil
}

func (r *Record) set(key, value []byte) (err error) {
	switch string(key) {
	case "time":
		r.Time, err = time.Parse(time.RFC3339Nano, jsonline.Text(value))
	case "level":
		r.Level, err = ParseLevel(jsonline.Text(value))
	case "logger":
		r.Logger = jsonline.Text(value)
	case "msg":
		r.Msg = jsonline.Text(value)
	case "error":
		r.Error = jsonline.Text(value)
	case "stack":
		r.Stack = jsonline.Text(value)
	case "caller":
		r.Caller = jsonline.Text(value)
	case "app":
		r.App = jsonline.Text(value)
	case "worker":
		r.Worker = jsonline.Text(value)
	case "run":
		r.Run = jsonline.Text(value)
	case "seq":
		r.Seq, err = strconv.ParseUint(string(value), 10, 64)
		if err != nil && isOfOtherProgram(r.Line) {
			r.Seq = 0
			return nil
		}
	case "foreign":
		r.Foreign = string(value) == "true"
	}
	return err
}

func isOfOtherProgram(line []byte) bool {
	return jsonline.Lookup(line, "time") != nil && jsonline.Lookup(line, "run") == nil
}

// Fields yields the fields that the program gave the record, in their order, each with its JSON.
//
// It omits the keys that Record has a field for, including the error and its stack. Decoding a number into an any rounds
// integers beyond 2^53: use [Record.Int], or [json.Decoder.UseNumber].
func (r Record) Fields() iter.Seq2[string, json.RawMessage] {
	return func(yield func(string, json.RawMessage) bool) {
		for k, v := range jsonline.Fields(r.Line) {
			if key := string(jsonline.Unescape(k)); !jsonline.IsReservedKey(key) && !yield(key, json.RawMessage(v)) {
				return
			}
		}
	}
}

// Get returns the JSON of a key. Where there is no such key, dots lead into objects:
// request.status is the status in request.
func (r Record) Get(key string) (json.RawMessage, bool) {
	v := jsonline.Search(r.Line, key)
	return v, v != nil
}

// Str returns the text of a key that holds a string.
func (r Record) Str(key string) (string, bool) {
	v, ok := r.Get(key)
	if !ok || v[0] != '"' {
		return "", false
	}
	return jsonline.Text(v), true
}

// Int returns the integer that the record has under key. It returns false if the key is missing, holds no integer, or
// holds one that does not fit into an int64.
func (r Record) Int(key string) (int64, bool) {
	v, ok := r.Get(key)
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseInt(string(v), 10, 64)
	return n, err == nil
}

// Float returns the value of a key that holds a number. Durations are numbers of seconds.
func (r Record) Float(key string) (float64, bool) {
	v, ok := r.Get(key)
	if !ok || strings.IndexByte("-0123456789", v[0]) < 0 { // ParseFloat takes words as well
		return 0, false
	}
	f, err := strconv.ParseFloat(string(v), 64)
	return f, err == nil
}

// Has reports whether a key has a value, given as a string's text, as a number in any spelling, or as JSON.
// Numbers are compared exactly, whatever their length.
func (r Record) Has(key, value string) bool {
	return jsonline.EqualsText(jsonline.Search(r.Line, key), value)
}

// String returns the record as one line of text, as [AppendText] does.
func (r Record) String() string {
	text := AppendText(nil, r.Line, TextOptions{})
	return string(text[:len(text)-1])
}

// An Identity says which process logged a record. App names the program, and Worker one process of it. Both stay the
// same across restarts. Run is a random ID that is new each time a publisher starts.
type Identity struct {
	App    string `json:"app"`
	Worker string `json:"worker"`
	Run    string `json:"run"`
}
