package parse

import (
	"bytes"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// formatsByFirstByte maps the first byte of a line to the few formats whose shape it may match.
var formatsByFirstByte = func() (by [256][]*Format) {
	for i, f := range Formats {
		for c := range by {
			first := Format{Shape: f.Shape[:min(1, len(f.Shape))]}
			if _, _, ok := first.match([]byte{byte(c)}); ok && f.Shape != "" {
				by[c] = append(by[c], &Formats[i])
			}
		}
	}
	return by
}()

// signalNames cover Linux, macOS and the BSDs, since a log may come from another system.
var signalNames = []string{
	"ABRT", "ALRM", "BUS", "CHLD", "CONT", "EMT", "FPE", "HUP", "ILL", "INFO", "INT", "IO", "KILL", "PIPE", "PROF", "PWR", "QUIT",
	"SEGV", "STKFLT", "STOP", "SYS", "TERM", "TRAP", "TSTP", "TTIN", "TTOU", "URG", "USR1", "USR2", "VTALRM", "WINCH", "XCPU", "XFSZ",
}

// matchShape reads a line that has one of the table's shapes.
func matchShape(b []byte) (h head, ok bool) {
	if len(b) > 0 {
		for _, f := range formatsByFirstByte[b[0]] {
			if level, logger, ok := f.match(b); ok {
				return head{level: level, logger: logger, matchedShape: true}, true
			}
		}
	}
	return head{}, false
}

// match reads a line's level and logger. It returns false if the line does not have the shape.
func (f *Format) match(b []byte) (level record.Level, logger []byte, ok bool) {
	level = f.Level
	i := 0
	for p := 0; p < len(f.Shape); p++ {
		if i == len(b) {
			return 0, nil, false
		}
		n := 1
		switch c := f.Shape[p]; c {
		case '0':
			ok = jsonline.IsDigit(b[i])
		case '#':
			n = countLeadingDigits(b[i:])
			ok = n > 0
		case ' ':
			for i+n < len(b) && b[i+n] == ' ' {
				n++
			}
			ok = b[i] == ' '
		case '~':
			n = bytes.IndexByte(b[i:], f.Shape[p+1])
			ok = n > 0 && bytes.IndexByte(b[i:i+n], ' ') < 0
		case '@':
			level = levelByLetter(b[i])
			ok = level != 0
		case '&':
			n = nameLen(b[i:])
			level = levelByWord(b[i : i+n])
			ok = level != 0
		case '!':
			n = nameLen(b[i:])
			ok = slices.Contains(signalNames, unsafeString(b[i:i+n]))
		case '%':
			n = countLeadingDigits(b[i:])
			priority, valid := parseUint(b[i : i+n])
			ok = valid && priority < 192
			level = levelBySyslogSeverity(priority & 7)
		case '$':
			n = nameLen(b[i:])
			logger = b[i : i+n]
			ok = true
		default:
			ok = b[i] == c
		}
		if !ok {
			return 0, nil, false
		}
		i += n
	}
	return level, logger, true
}

// levelBySyslogSeverity converts a severity of RFC 5424, which syslog, systemd, journald and GELF use.
func levelBySyslogSeverity(n int) record.Level {
	return [8]record.Level{record.Panic, record.Fatal, record.Fatal, record.Error, record.Warn, record.Info, record.Info, record.Debug}[n&7]
}
