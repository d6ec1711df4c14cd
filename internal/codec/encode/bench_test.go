package encode

import (
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// benchLine builds the record used in the project's measurements: about 250 bytes, with an 80-byte message and three fields.
func benchLine(l *Line, now time.Time) {
	l.Start(now, record.Info, "etl.load", "loaded a block of rows from the staging table into the warehouse, without retries")
	l.Int("rows", 120)
	l.Str("table", "orders")
	l.Float("seconds", 0.125)
}

func BenchmarkLine(b *testing.B) {
	now := time.Now()
	trailer := wire.AppendTrailer(nil, testID)
	var buf []byte
	b.ReportAllocs()
	for b.Loop() {
		l := GetLine()
		benchLine(l, now)
		buf = append(buf[:0], l.Finish(256<<10)...)
		buf = append(buf, trailer...)
		buf = wire.AppendSeqEnd(buf, 4211)
		l.Free()
	}
	b.SetBytes(int64(len(buf)))
}

func BenchmarkAppendString(b *testing.B) {
	for name, s := range map[string]string{
		"ascii80":  strings.Repeat("row load", 10),
		"ascii9":   "row loade",
		"quotes80": strings.Repeat(`"a" = 'b`, 10),
		"greek80":  strings.Repeat("αβγδ", 10),
	} {
		b.Run(name, func(b *testing.B) {
			var buf []byte
			b.SetBytes(int64(len(s)))
			for b.Loop() {
				buf = jsonline.AppendString(buf[:0], s)
			}
		})
	}
}

func BenchmarkScanHead(b *testing.B) {
	l := line(7, func(l *Line) { benchLine(l, time.Now()) })
	b.SetBytes(int64(len(l)))
	for b.Loop() {
		jsonline.ScanHead(l)
	}
}

func BenchmarkValid(b *testing.B) {
	l := line(7, func(l *Line) { benchLine(l, time.Now()) })
	l = l[:len(l)-1]
	b.SetBytes(int64(len(l)))
	b.ReportAllocs()
	for b.Loop() {
		testutil.Must(b, jsonline.Validate(l))
	}
}

func BenchmarkAppendValue(b *testing.B) {
	type database struct {
		Host string
		Port int
	}
	type config struct {
		Name    string
		DB      *database
		Tables  []string
		Timeout time.Duration
	}
	type result struct {
		ID    int
		Value any
		Err   error
	}
	db := database{"db", 5432}
	cfg := config{"etl", &db, []string{"orders", "users"}, time.Second}
	for name, v := range map[string]any{
		"string":     "orders",
		"int":        120,
		"int32":      int32(120),
		"flat":       db,
		"nested":     cfg,
		"pointer":    &cfg,
		"interfaces": result{7, db, nil},
		"list":       struct{ Results []result }{[]result{{7, "done", nil}}},
	} {
		b.Run(name, func(b *testing.B) {
			var buf []byte
			b.ReportAllocs()
			for b.Loop() {
				buf = AppendValue(buf[:0], v)
			}
		})
	}
}
