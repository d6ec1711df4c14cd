package wire

import (
	"strings"
)

var (
	testID   = identity{App: "etl", Worker: "w3", Run: "4fK9xQ2LmP"}
	testTail = AppendTrailer(nil, testID)
)

// badText seeds the fuzz targets with text that could break lines, subjects and file names.
var badText = []string{
	"", "plain", "a\nb", "a\r\nb\rc", string(line(7, "")), string(testTail) + "1}", "\x00", "\x1b[2J", "\xc0\x80", "\u202e", "😀",
	"..", "../x", ".", "log.*", "log.>", "A", "%n %s", `\`, `"`, strings.Repeat("n", 300),
}

// line returns a whole line of testID, with fields as JSON after its message.
func line(seq uint64, fields string) []byte {
	const head = `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl.load","msg":"row loaded"`
	return AppendSeqEnd(append([]byte(head+fields), testTail...), seq)
}
