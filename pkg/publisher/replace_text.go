package publisher

import (
	"encoding/json"
	"log/slog"
	"regexp"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

var textPair = regexp.MustCompile(`[\pL_][\pL\pN_.-]*=("(\\.|[^"\\])*"|\S*)`)

// text has f see the fields of a line of text, which stays the record's message: key=value pairs, and the
// JSON object with which zap's console encoder ends a line.
func (f replacer) text(line string) string {
	at, object := len(line), ""
	for _, i := range []int{strings.Index(line, `{"`), strings.LastIndex(line, "\t{") + 1} {
		if i < 0 || !strings.HasPrefix(line[i:], "{") || !json.Valid([]byte(line[i:])) {
			continue
		}
		at, object = i, line[i:]
		compact := jsonline.AppendCompact(nil, []byte(object))
		if replaced, _ := f.members(nil, "", compact); string(replaced) != string(compact) {
			object = string(replaced)
		}
		break
	}
	return textPair.ReplaceAllStringFunc(line[:at], f.pair) + object
}

func (f replacer) pair(pair string) string {
	key, value, _ := strings.Cut(pair, "=")
	if plain, err := strconv.Unquote(value); err == nil {
		value = plain
	}
	a, ok := f.attr(nil, key, slog.StringValue(value))
	switch now := a.Value.String(); {
	case !ok:
		return ""
	case now == value:
		return pair
	case strings.ContainsAny(now, " \t\n\""):
		return key + "=" + strconv.Quote(now)
	default:
		return key + "=" + now
	}
}

// fields returns what becomes of the constant fields, in the form of Config.Fields. That stands in the buffer
// file, for the records that others make of the process's death.
func (f replacer) fields(constants []slog.Attr) (text string) {
	for _, a := range constants {
		a, ok := f.attr(nil, a.Key, a.Value)
		value := a.Value.String()
		if a.Value.Kind() == slog.KindString {
			value = strconv.Quote(value)
		}
		pair := a.Key + "=" + value + " "
		if _, err := encode.ParseFields(pair); ok && err == nil && len(text)+len(pair) <= maxFields {
			text += pair
		}
	}
	return text
}
