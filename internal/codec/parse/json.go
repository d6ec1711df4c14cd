package parse

import (
	"bytes"
	"cmp"
	"path"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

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
	{slotLogger, "name", 0, python | bunyan},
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

// keyIndex returns the index of a key in jsonKeys, or -1.
func keyIndex(key []byte) int {
	if len(key) < len(keysByLen) {
		for _, i := range keysByLen[len(key)] {
			if k := jsonKeys[i].key; k == string(key) || bytes.EqualFold(key, jsonline.UnsafeBytes(k)) {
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

// An object is one JSON line.
type object struct {
	keys            *Keys
	values          [len(jsonKeys)][]byte // the values of jsonKeys, as JSON
	used            [len(jsonKeys)]bool   // which of them have filled a slot
	dialect         dialect
	candidateCounts [numSlots]int // how many keys could fill each slot

	head
	msg     []byte
	err     []byte // JSON
	stack   []byte
	file    []byte
	line    int
	inlined []byte // an object whose fields become the record's own
}

// parseJSON starts dst as the record for raw. It returns false if raw is not a JSON object.
func parseJSON(dst *encode.Line, raw []byte, d Defaults) bool {
	o := object{keys: detectKeys(raw, d.Keys)}
	if !jsonline.ScanObject(raw, o.addCandidate) {
		return false
	}
	o.preferLowercaseKeys(raw)
	o.preferLibraryKeys(raw)
	o.fillSlots()
	if d.fileParser != nil {
		if o.level == 0 || o.msg == nil {
			o.fillFromOTel(raw)
		}
		d.fileParser.trackLocalTime(o.time)
	}
	if inner := o.wrappedLine(); inner != nil {
		d.Time = cmp.Or(o.time, d.Time)
		d.outerLevel = cmp.Or(o.level, d.outerLevel)
		StartRecord(dst, inner, d)
	} else {
		d.start(dst, o.head, withoutColours(o.msg))
	}
	o.addRest(dst, raw)
	return true
}

// addRest adds everything that follows the message.
func (o *object) addRest(dst *encode.Line, raw []byte) {
	o.addFields(dst, raw)
	if o.err == nil && o.stack != nil {
		if exception := pythonException(o.stack); exception != nil {
			o.err = jsonline.AppendString(nil, unsafeString(exception))
		}
	}
	if o.err != nil {
		dst.Raw("error", o.err)
	}
	if o.stack != nil { // otherwise a wrapped line keeps its own stack
		dst.Stack(unsafeString(o.stack))
	}
	if o.file != nil {
		dst.Caller(unsafeString(o.file), o.line)
	}
}

// LevelOfObject returns the level of a JSON line, or 0. The line's beginning is enough.
func LevelOfObject(raw []byte) record.Level {
	o := object{keys: detectKeys(raw, nil)}
	jsonline.ScanObject(raw, o.addCandidate)
	o.fillSlots()
	return o.level
}

func (o *object) addCandidate(key, value []byte) {
	i := o.keys.keyIndex(jsonline.Unescape(key))
	if i < 0 {
		return
	}
	o.candidateCounts[jsonKeys[i].slot]++
	if o.values[i] == nil {
		o.values[i] = value
		o.dialect |= jsonKeys[i].implies
	}
}

// fillSlots fills the slots.
func (o *object) fillSlots() {
	var filled [numSlots]bool
	for i, v := range &o.values {
		if v == nil {
			continue
		}
		k := jsonKeys[i]
		inDialect := k.needs == 0 || k.needs&o.dialect != 0
		if k.slot != noSlot && !filled[k.slot] && inDialect {
			filled[k.slot] = o.fillSlot(k, v)
			o.used[i] = filled[k.slot]
		}
	}
	if log := o.values[logKeyIndex]; log != nil && o.level == 0 {
		o.fillFromECS(log)
	}
}

var logKeyIndex = keyIndex([]byte("log"))

// fillFromECS reads the Elastic Common Schema's nested form, "log":{"level":"error","logger":"app"}. The object stays a field.
func (o *object) fillFromECS(log []byte) {
	o.level = levelByWord(member(log, "level"))
	if o.level != 0 && o.logger == nil {
		o.logger = member(log, "logger")
	}
}

// fillSlot fills k's slot with v. It returns false if v must stay a field, because it is unusable or contains more than the slot
// can hold.
func (o *object) fillSlot(k jsonKey, v []byte) bool {
	text := jsonline.Unquote(v)
	switch k.slot {
	case slotTime:
		o.time, o.hasTime = timeOf(v)
		return o.hasTime
	case slotLevel:
		o.level = o.levelOf(k, text)
		return o.level != 0
	case slotError:
		return o.takeError(v)
	case slotCaller:
		return o.takeCaller(k.key, v)
	case slotMsg:
		switch {
		case k.key == "fields": // Rust's tracing nests the message in it
			text = member(v, "message")
			if text == nil {
				return false
			}
			o.inlined = v
		case v[0] == '{' || v[0] == '[':
			return false
		}
		o.msg = text
		return true
	}
	if v[0] != '"' {
		return false
	}
	if k.slot == slotLogger {
		o.logger = text
	} else {
		o.stack = text
	}
	return true
}

// levelOf parses a level by name or number. A number depends on the dialect: 50 is error in pino and fatal in Python, 3 is
// error in syslog.
func (o *object) levelOf(k jsonKey, v []byte) record.Level {
	n, number := parseUint(v)
	switch {
	case k.needs == mongodb && len(v) > 0:
		return levelByLetter(v[0]) // also D1 to D5
	case k.key == "level" && n >= 10 && o.isPino():
		return levelByPinoNumber(n)
	case !number || o.dialect&python != 0:
		l, _ := record.ParseLevel(unsafeString(v))
		return l
	case o.dialect&syslog != 0:
		if n <= 7 {
			return levelBySyslogSeverity(n)
		}
	default:
		return levelByPinoNumber(n)
	}
	return 0
}

// takeError takes an error: a string, or an object with type, message and stack.
func (o *object) takeError(v []byte) bool {
	if string(v) == "null" {
		return true
	}
	if v[0] != '{' || jsonline.Lookup(v, "message") == nil {
		o.err = v // a string or another object is used unchanged
		return true
	}
	message := member(v, "message")
	kind, stack := member(v, "type", "name"), member(v, "stack", "stack_trace", "extendedStackTrace")
	taken := 1
	if kind != nil {
		taken++
		if message == nil {
			message = []byte("null") // as Java's loggers print an exception without a message
		}
		message = slices.Concat(kind, []byte(": "), message)
	}
	if message != nil {
		o.err = jsonline.AppendQuoted(nil, message)
	}
	if stack != nil && o.stack == nil && !o.hasStackOtherThan(stack) {
		taken++
		o.stack = stack
	}
	jsonline.ScanObject(v, func(_, _ []byte) { taken-- })
	return taken == 0
}

// hasStackOtherThan reports whether a key of the line will fill the stack with another text.
func (o *object) hasStackOtherThan(stack []byte) bool {
	for i, v := range &o.values {
		if jsonKeys[i].slot == slotStack && hasPrefix(v, `"`) {
			return !bytes.Equal(jsonline.Unquote(v), stack)
		}
	}
	return false
}

// takeCaller takes "load/load.go:88", slog's object, or Python's path with its lineno.
func (o *object) takeCaller(key string, v []byte) bool {
	switch {
	case key == "source":
		return o.takeSource(v)
	case v[0] != '"', o.file != nil: // a source that stays a field is still the caller
		return false
	case key != "caller" && !isSourceFile(key, jsonline.Unquote(v)):
		return false
	case key == "pathname" || key == "filename":
		i := keyIndex([]byte("lineno"))
		o.line, o.used[i] = parseUint(o.values[i])
	}
	o.file = jsonline.Unquote(v)
	return key != "caller" || !CallerStaysField(unsafeString(o.file))
}

// isSourceFile reports whether the path under a key names code. Programs use the same keys for their data files, and a
// caller keeps only the end of its path.
func isSourceFile(key string, file []byte) bool {
	name := file[bytes.LastIndexAny(file, `/\`)+1:]
	if colon := bytes.LastIndexByte(name, ':'); colon >= 0 {
		_, hasLine := parseUint(name[colon+1:])
		return hasLine
	}
	switch path.Ext(unsafeString(name)) {
	case ".go", ".py", ".pyc", ".pyw", ".pyx":
		return true
	case "": // a script, or <stdin>. Python has the directory only in pathname.
		return key == "pathname" || len(name) == len(file)
	}
	return false
}

// takeSource takes an object with file and line. It reports whether the object is slog's, and has no other members.
func (o *object) takeSource(v []byte) (isSlog bool) {
	file, line := member(v, "file"), member(v, "line")
	if file == nil || line == nil {
		return false
	}
	o.file = file
	o.line, isSlog = parseUint(line)
	jsonline.ScanObject(v, func(key, _ []byte) {
		isSlog = isSlog && slices.Contains([]string{"function", "file", "line"}, string(key))
	})
	return isSlog && isSourceFile("source", file)
}

// wrappedLine returns the line that a container printed, if this object only wraps it, or else nil.
func (o *object) wrappedLine() []byte {
	if o.used[logKeyIndex] {
		return o.msg
	}
	return nil
}

// addFields adds the members that have not filled a slot.
func (o *object) addFields(dst *encode.Line, raw []byte) {
	jsonline.ScanObject(raw, func(key, value []byte) {
		key = jsonline.Unescape(key)
		if i := o.keys.keyIndex(key); i >= 0 && o.used[i] && &value[0] == &o.values[i][0] { // of duplicate keys, only one is used
			if o.inlined != nil && &value[0] == &o.inlined[0] {
				jsonline.ScanObject(value, func(key, value []byte) {
					if string(key) != "message" {
						dst.Raw(string(jsonline.Unescape(key)), value)
					}
				})
			}
			return
		}
		if string(key) == "error" { // the name is reserved for the record's error
			key = []byte("fields.error")
		}
		dst.Raw(unsafeString(key), value)
	})
}

// member returns the content of an object's first member with one of the names, or nil. A null counts as absent.
func member(object []byte, names ...string) (found []byte) {
	if object[0] != '{' {
		return nil
	}
	jsonline.ScanObject(object, func(key, value []byte) {
		if found == nil && string(value) != "null" && slices.Contains(names, string(key)) {
			found = jsonline.Unquote(value)
		}
	})
	return found
}

// timeOf parses a string, a number, MongoDB's {"$date":...} or Log4j's {"epochSecond":...}.
func timeOf(v []byte) (time.Time, bool) {
	if v[0] != '{' {
		return parseTime(unsafeString(jsonline.Unquote(v)))
	}
	if date := member(v, "$date"); date != nil {
		return parseTime(unsafeString(date))
	}
	t, ok := parseTime(unsafeString(member(v, "epochSecond")))
	nanos, _ := parseUint(member(v, "nanoOfSecond"))
	return t.Add(time.Duration(nanos)), ok
}

// parseUint reads up to nine digits.
func parseUint(v []byte) (int, bool) {
	if len(v) == 0 || len(v) > 9 || countLeadingDigits(v) != len(v) {
		return 0, false
	}
	n := 0
	for _, c := range v {
		n = n*10 + int(c-'0')
	}
	return n, true
}

// countLeadingDigits returns how many digits b begins with.
func countLeadingDigits(b []byte) int {
	i := 0
	for i < len(b) && jsonline.IsDigit(b[i]) {
		i++
	}
	return i
}
