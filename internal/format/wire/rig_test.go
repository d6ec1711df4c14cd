package wire

import (
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/pkg/record"
)

var (
	testID   = record.Identity{App: "etl", Worker: "w3", Run: "4fK9xQ2LmP"}
	testTail = AppendTail(nil, testID)
)

// badText seeds the fuzz targets with what breaks lines, subjects and file names.
var badText = []string{
	"", "plain", "a\nb", "a\r\nb\rc", string(line(7, nil)), string(testTail) + "1}", "\x00", "\x1b[2J", "\xc0\x80", "\u202e", "😀",
	"..", "../x", ".", "log.*", "log.>", "A", "%n %s", `\`, `"`, strings.Repeat("n", 300),
}

// line returns a whole line of testID, with the fields that add gives it.
func line(seq uint64, add func(*encode.Line)) []byte {
	var l encode.Line
	l.Start(time.Date(2026, 11, 21, 10, 0, 0, 123456789, time.UTC), record.Info, "etl.load", "row loaded")
	if add != nil {
		add(&l)
	}
	return AppendEnd(append(l.Finish(256<<10), testTail...), seq)
}
