package output

import (
	"bytes"
	"log/slog"
	"time"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// msgBinaryOutput is logged once for each of stdout and stderr.
const msgBinaryOutput = "binary output is passed on and not logged"

// A binaryFilter keeps data such as a tar archive out of the log. A stream that begins with binary data is treated as binary
// throughout. In any other stream, binary data is skipped until text resumes, so a service that prints garbage once keeps
// logging.
type binaryFilter struct {
	started, inBinary, allBinary bool
}

// feed calls emit with the ranges of b that should be logged, and reports whether it skipped any.
func (f *binaryFilter) feed(b []byte, emit func([]byte)) (binary bool) {
	const shortLine = 16 // random bytes can form a valid line of text up to this length
	if f.allBinary {
		return true
	}
	first := !f.started
	f.started = true
	if isText(b) || !f.inBinary && !startsBinary(b, first) {
		f.inBinary = false
		emit(b)
		return false
	}
	for line := range bytes.Lines(b) {
		f.inBinary = !isText(line) || f.inBinary && len(line) <= shortLine
		if f.inBinary && first {
			f.allBinary = true
			return true
		}
		if f.inBinary {
			binary = true
		} else {
			emit(line)
		}
		first = false
	}
	return binary
}

// startsBinary reports whether b starts a span of binary data. first is true for the first read of a stream.
func startsBinary(b []byte, first bool) bool {
	const header = 512 // an archive's content may look like text, so its header is checked separately
	return isBinary(b) || first && isBinary(b[:min(len(b), header)])
}

// isText reports whether b is UTF-8 without NULs. It tolerates characters that a read has split at either end.
func isText(b []byte) bool {
	if bytes.IndexByte(b, 0) >= 0 {
		return false
	}
	if len(b) > 4*utf8.UTFMax {
		from, to := 0, len(b)-1
		for from < utf8.UTFMax && !utf8.RuneStart(b[from]) {
			from++
		}
		for to > len(b)-utf8.UTFMax && !utf8.RuneStart(b[to]) {
			to--
		}
		b = b[from:to]
	}
	return utf8.Valid(b)
}

// isBinary reports whether b has many control characters that no terminal program prints. They make up a tenth of compressed
// data. Text in an encoding other than UTF-8 has none, and a stray NUL stays below the threshold.
func isBinary(b []byte) bool {
	n := 0
	for _, c := range b {
		if isUnusualControl(c) {
			n++
		}
	}
	return n >= 4 && n > len(b)/32
}

// isUnusualControl reports whether c is a control character other than \a to \r and ESC.
func isUnusualControl(c byte) bool {
	const escape = 0x1b
	if c < '\a' {
		return true
	}
	return c > '\r' && c < ' ' && c != escape
}

func (r *Reader) logBinaryOnce(stderr bool) {
	stream := "stdout"
	if stderr {
		stream = "stderr"
	}
	if r.binaryLogged[stream] {
		return
	}
	r.binaryLogged[stream] = true
	l := encode.GetLine()
	l.Start(time.Now(), record.Info, wire.OwnLogger, msgBinaryOutput)
	r.emit(l, []slog.Attr{slog.String("stream", stream)})
}
