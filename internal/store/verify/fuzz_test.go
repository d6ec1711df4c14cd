package verify

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// FuzzFiles compares the report on arbitrary bytes with a line-by-line count by the plain parser.
func FuzzFiles(f *testing.F) {
	whole := lines(w1, 1, 3) + lines(w2, 1, 2)
	for _, s := range []string{
		whole, whole[:len(whole)-1], whole[:150] + whole, droppedText(w1, 4, 2, 2, 3), "", "\n\n", "{}\n", "\x00\x00\n", "\xff\n", whole + "\r\n",
		strings.Replace(whole, `"seq":2`, `"seq":18446744073709551615`, 1), strings.Replace(whole, `"seq":2`, `"seq":9999999999999999999`, 1),
		strings.Replace(whole, `"run":"A`, `"run":"\u0041`, 1), strings.Replace(whole, "row", `{\"time\":\"`, 1), testutil.Gzip(whole), zst(whole), testutil.Gzip(whole)[:40], whole + lostText(1, w1, 2, 4, 5), lostText(1, w2, 1<<62, 1, maxSeq),
		strings.Replace(droppedText(w1, 4, 2, 2, 3), `"last":3`, `"last":18446744073709551615`, 1),
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if bytes.HasPrefix(b, []byte{0x1f, 0x8b}) || bytes.HasPrefix(b, []byte{0x28, 0xb5, 0x2f, 0xfd}) {
			if len(b) < 10000 {
				CheckFiles(context.Background(), []string{"-"}, Options{Stdin: bytes.NewReader(b)})
			}
			return
		}
		var torn, other, records uint64
		for l := range bytes.Lines(b) {
			l, ended := bytes.CutSuffix(l, []byte("\n"))
			if rewritten, ok := jsonline.AppendCanonical(nil, l); ok && !hasOurLayout(l) { // as every reader takes a line that jq has rewritten
				l = rewritten
			}
			trailer, ok := jsonline.ScanTrailer(l)
			switch {
			case !ended || jsonline.Validate(l) != nil:
				torn++
			case !ok || trailer.Seq == 0 || trailer.Seq > maxSeq:
				other++
			default:
				records++
			}
		}
		r, err := CheckFiles(context.Background(), []string{"-"}, Options{Stdin: bytes.NewReader(b)})
		testutil.Must(t, err)
		if r.Torn != torn || r.OtherLines != other || r.Records != records || int(r.Lines) != bytes.Count(b, []byte("\n"))+int(unterminatedLines(b)) {
			t.Fatalf("%d torn, %d other, %d records, want %d, %d, %d", r.Torn, r.OtherLines, r.Records, torn, other, records)
		}
		var unique uint64
		for run := range r.Runs.All() {
			unique += run.Last - (run.Missing - run.LostAtEnd)
			if run.Dropped > run.Missing || run.Count < run.Duplicates {
				t.Fatalf("%+v", run)
			}
		}
		if unique+r.Duplicates != r.Records {
			t.Fatalf("%d seqs and %d duplicates are not %d records", unique, r.Duplicates, r.Records)
		}
		quick, err := CheckFiles(context.Background(), []string{"-"}, Options{Stdin: bytes.NewReader(b)})
		if err != nil || quick.Torn > r.Torn {
			t.Fatalf("quick: %v %+v", err, quick)
		}
		var text strings.Builder
		if err := r.WriteTable(&text); err != nil || strings.ContainsAny(text.String(), "\x1b\x00\u202e\u009b") {
			t.Fatalf("%v: %q", err, text.String())
		}
	})
}

func hasOurLayout(line []byte) bool {
	_, begins := jsonline.ScanHead(line)
	_, ends := jsonline.ScanTrailer(line)
	return begins && ends
}

// unterminatedLines returns 1 if there are bytes after the last newline.
func unterminatedLines(b []byte) uint64 {
	if len(b) > 0 && b[len(b)-1] != '\n' {
		return 1
	}
	return 0
}
