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

// binaryNote is logged once for each of stdout and stderr.
const binaryNote = "binary output is passed on and not logged"

// A binaryFilter keeps data such as a tar archive out of the log. A stream that begins with binary data is data to its
// end. In any other, binary data is left out until text comes again: a service that prints garbage once goes on logging.
type binaryFilter struct {
	begun, inside, always bool
}

// feed gives take the parts of b that are to be logged, and reports whether it has left any out.
func (f *binaryFilter) feed(b []byte, take func([]byte)) (binary bool) {
	const (
		header    = 512 // what follows the header of an archive may look like text
		shortLine = 16  // random bytes can be a line of text as short as this
	)
	if f.always {
		return true
	}
	first := !f.begun
	f.begun = true
	if isText(b) || !f.inside && !isBinary(b) && !(first && isBinary(b[:min(len(b), header)])) {
		f.inside = false
		take(b)
		return false
	}
	for line := range bytes.Lines(b) {
		f.inside = !isText(line) || f.inside && len(line) <= shortLine
		if f.inside && first {
			f.always = true
			return true
		}
		if f.inside {
			binary = true
		} else {
			take(line)
		}
		first = false
	}
	return binary
}

// isText allows for characters that a read has cut in two.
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

// isBinary counts control characters that no terminal program prints. They are a tenth of compressed data. Text in
// another encoding than UTF-8 has none, and a stray NUL is too few.
func isBinary(b []byte) bool {
	n := 0
	for _, c := range b {
		if c < '\a' || c > '\r' && c < ' ' && c != 0x1b {
			n++
		}
	}
	return n >= 4 && n > len(b)/32
}

func (r *Reader) noteBinary(stderr bool) {
	stream := "stdout"
	if stderr {
		stream = "stderr"
	}
	if r.binary[stream] {
		return
	}
	r.binary[stream] = true
	l := encode.GetLine()
	l.Start(time.Now(), record.Info, wire.OwnLogger, binaryNote)
	r.intake.Emit(l, []slog.Attr{slog.String("stream", stream)})
}
