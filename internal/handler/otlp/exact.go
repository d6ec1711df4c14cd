package otlp

import (
	"bytes"
	"strconv"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// exactFields builds the text of wire.OTLPExact; it is empty if the record needs none.
type exactFields []byte

func (e *exactFields) add(sent, key, value []byte) {
	opening := byte(',')
	if len(*e) == 0 {
		opening = '{'
	}
	b := jsonline.AppendQuoted(append(bytes.TrimSuffix(*e, []byte("}")), opening), sent)
	b = jsonline.AppendQuoted(append(b, ":{"...), key)
	*e = append(append(append(b, ':'), value...), "}}"...)
}

// roundsInteger reports whether a JSON value contains an integer that overflows int64, and so is sent as a double.
func roundsInteger(v []byte) bool {
	for i := 0; i < len(v); {
		c := v[i]
		startsNumber := c == '-' || '0' <= c && c <= '9'
		if c != '"' && !startsNumber {
			i++
			continue
		}
		end, _ := jsonline.ScanValue(v, i, 1)
		if number := v[i:end]; c != '"' && len(number) > 18 && !bytes.ContainsAny(number, ".eE") {
			if _, err := strconv.ParseInt(string(number), 10, 64); err != nil {
				return true
			}
		}
		i = max(end, i+1)
	}
	return false
}
