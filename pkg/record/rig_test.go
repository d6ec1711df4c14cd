package record_test

import (
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

var (
	testID   = record.Identity{App: "etl", Worker: "w3", Run: "4fK9xQ2LmP"}
	testTail = wire.AppendTrailer(nil, testID)
	testTime = time.Date(2026, 11, 21, 10, 0, 0, 123456789, time.UTC)
)

// line returns a whole line of testID.
func line(seq uint64, build func(l *encode.Line)) []byte {
	l := encode.GetLine()
	defer l.Free()
	l.Start(testTime, record.Info, "etl.load", "row loaded")
	if build != nil {
		build(l)
	}
	b := append([]byte(nil), l.Finish(256<<10)...)
	return wire.AppendSeqEnd(append(b, testTail...), seq)
}

// badText has every kind of bad input that logs are known to contain.
var badText = []string{
	"", "plain", "a\nb", "a\r\nb\rc", "\"}\n{\"level\":\"fatal\"}", `{"time":"2026-11-21T10:00:00.123456789Z","level":"info"}`, string(line(7, nil)), string(testTail) + "1}",
	"\x1b[2J", "\x1b]8;;http://x\x07y\x1b]8;;\x07", "\x1b]52;c;eA==\x07", "\x1bPq\x1b\\", "\x9b2J", "\u009b2J", "\x00", "\x7f", "\ufeff",
	`\ud800`, `\udc00\ud800`, "\xed\xa0\x80", "\xc0\x80", "\xf8\x88\x80\x80\x80", strings.Repeat("\xff", 300), "\u202e", "\u2066x\u2069", "\u2028\u2029",
	"a\u200bb\u200d\u2060", "z" + strings.Repeat("\u0301", 100), "%n %s ${jndi:ldap://x}", "..", "../x", "/etc/passwd", ".", strings.Repeat("n", 300),
	"log.*", "log.>", "A", "a", `\`, `"`, `\\"`, "fields.msg", "error", "time", "k#2", "😀", "{", "[", strings.Repeat("[", 10000), `{"a":` + strings.Repeat(`{"a":`, 300),
}

// benchLine builds the record that the project's benchmarks use: about 250 bytes, with an 80-byte message and three fields.
func benchLine(l *encode.Line, now time.Time) {
	l.Start(now, record.Info, "etl.load", "loaded a block of rows from the staging table into the warehouse, without retries")
	l.Int("rows", 120)
	l.Str("table", "orders")
	l.Float("seconds", 0.125)
}
