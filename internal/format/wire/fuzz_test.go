package wire

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

func FuzzBatchHeader(f *testing.F) {
	for _, s := range []string{
		"1 run=4fK9xQ2LmP first=4211 last=4330 count=118 dropped=2 oldest=4211 crc=1a2b3c4d",
		"1 run=r first=10 last=9 count=0 dropped=2 oldest=10 crc=00000000 end=1",
		"1 run=r first=1 last=1 count=1 dropped=0 oldest=1 crc=00000000 enc=s2",
		"1 run=r first=1 last=9223372036854775806 count=2147483648 dropped=-1 oldest=0 crc=ffffffff",
		"2 run=r", "1", "", "1 run=r run=r",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		b, err := ParseBatch(s)
		if err != nil {
			return
		}
		again, err := ParseBatch(string(b.AppendHeader(nil)))
		if again != b || err != nil {
			t.Fatalf("%q: %+v, then %+v %v", s, b, again, err)
		}
		holes := b.Last - b.First + 1 - uint64(b.Count)
		if !b.End && (b.First < 1 || b.Last < b.First || b.Count < 1 || holes > b.Dropped || b.Dropped+uint64(b.Count) > b.Last || b.Oldest > b.First) {
			t.Fatalf("%q: %+v contradicts itself", s, b)
		}
		if b.End && (b.Count != 0 || b.Dropped > b.Last || b.First != b.Last+1) {
			t.Fatalf("%q: %+v contradicts itself", s, b)
		}
	})
}

// Whatever the header claims, a payload that Check accepts consists of whole lines of that run with increasing seqs.
func FuzzBatchCheck(f *testing.F) {
	b, p := batch(2, 5, 6, 9)
	f.Add(p, b.First, b.Last, b.Count)
	f.Add(p[:len(p)-1], b.First, b.Last, b.Count)
	f.Add(append(p, '\n'), b.First, b.Last, 4)
	f.Add([]byte{}, uint64(1), uint64(0), 0)
	f.Add(bytes.Repeat([]byte("\n"), 10000), uint64(1), uint64(10000), 10000)
	for _, s := range badText {
		f.Add(bytes.Replace(p, []byte("row loaded"), []byte(s), 1), b.First, b.Last, b.Count)
		f.Add([]byte(s), uint64(1), uint64(1), 1)
	}
	f.Fuzz(func(t *testing.T, p []byte, first, last uint64, count int) {
		b := Batch{Run: testID.Run, First: first, Last: last, Count: count, CRC: Checksum(p)}
		if b.Check(p, testTail) != nil {
			return
		}
		n, at := 0, uint64(0)
		for l := range bytes.Lines(p) {
			trailer, ok := jsonline.ScanTrailer(l)
			if !ok || l[len(l)-1] != '\n' || string(trailer.Run) != testID.Run || string(trailer.Worker) != "w3" || trailer.Seq <= at || n == 0 && trailer.Seq != first {
				t.Fatalf("accepted %q", l)
			}
			at = trailer.Seq
			n++
		}
		if n != count || at != last {
			t.Fatalf("%d lines up to %d, accepted as %d up to %d", n, at, count, last)
		}
	})
}

func FuzzToken(f *testing.F) {
	for _, s := range badText {
		f.Add(s)
		f.Add(EscapeToken(s))
	}
	f.Fuzz(func(t *testing.T, s string) {
		tok := EscapeToken(s)
		if tok == "" || strings.ContainsAny(tok, ". *>\t\r\n\x00") || !utf8.ValidString(tok) {
			t.Fatalf("token %q", tok)
		}
		if back, err := UnescapeToken(tok); back != s || err != nil {
			t.Fatalf("%q became %q, then %q %v", s, tok, back, err)
		}
		if name, err := UnescapeToken(s); err == nil && EscapeToken(name) != s {
			t.Fatalf("%q and %q are one name", s, EscapeToken(name))
		}
		app, worker, err := ParseSubject("logs", Subject("logs", s, tok))
		if app != s || worker != tok || err != nil {
			t.Fatalf("%q %q %v", app, worker, err)
		}
	})
}
