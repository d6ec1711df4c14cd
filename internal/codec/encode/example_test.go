package encode_test

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

func ExampleLine() {
	id := record.Identity{App: "etl", Worker: "w3", Run: "4fK9xQ2LmP"}
	trailer := wire.AppendTrailer(nil, id) // once per run

	l := encode.GetLine()
	l.Start(time.Date(2026, 11, 21, 10, 0, 0, 123456789, time.UTC), record.Info, "etl.load", "row loaded")
	l.Int("rows", 120)
	l.Err(errors.New("2 rows skipped"))
	line := append([]byte(nil), l.Finish(256<<10)...)
	l.Free()

	line = append(line, trailer...)
	line = wire.AppendSeqEnd(line, 4211)
	os.Stdout.Write(line)
	// Output:
	// {"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"etl.load","msg":"row loaded","rows":120,"error":"2 rows skipped","app":"etl","worker":"w3","run":"4fK9xQ2LmP","seq":4211}
}

func ExampleNewFieldPrefix() {
	p := encode.NewFieldPrefix(nil, func(l *encode.Line) {
		l.Str("job", "nightly")
		l.OpenGroup("request")
	})
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Unix(0, 0), record.Debug, "", "done")
	l.AddPrefix(p)
	l.Int("status", 200)
	fmt.Printf("%s}", l.Finish(256<<10))
	// Output:
	// {"time":"1970-01-01T00:00:00.000000000Z","level":"debug","logger":"","msg":"done","job":"nightly","request":{"status":200}}
}
