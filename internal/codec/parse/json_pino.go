package parse

import "github.com/logbraid/logbraid/pkg/record"

var (
	pidKeyIndex       = keyIndex([]byte("pid"))
	hostnameKeyIndex  = keyIndex([]byte("hostname"))
	levelnameKeyIndex = keyIndex([]byte("levelname"))
	levelnoKeyIndex   = keyIndex([]byte("levelno"))
)

// isPino reports whether the line has the keys that pino writes by default: a numeric time, pid and hostname. They outweigh
// a key that only hints at another library, such as lineno, but not Python's own keys for the level.
func (o *object) isPino() bool {
	if o.values[levelnameKeyIndex] != nil || o.values[levelnoKeyIndex] != nil {
		return false
	}
	hasNumericTime := countLeadingDigits(o.values[keyIndexBySlot[slotTime]]) > 0
	return hasNumericTime && o.values[pidKeyIndex] != nil && o.values[hostnameKeyIndex] != nil
}

// levelByPinoNumber returns the level for a number of pino or Bunyan, or 0.
func levelByPinoNumber(n int) record.Level {
	if n < 10 || n >= 70 {
		return 0
	}
	return record.Trace + record.Level(n/10-1)
}
