package reader

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// openStdin opens standard input as a log, and returns the write end of its pipe.
func openStdin(t *testing.T) (*Log, *os.File) {
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	stdin := os.Stdin
	os.Stdin = r
	t.Cleanup(func() { w.Close(); r.Close(); os.Stdin = stdin })
	log, err := OpenWithPipes(Stdin)
	testutil.Must(t, err)
	return log, w
}

// contents returns the notes of a log, and its records without time and identity.
func contents(t *testing.T, log *Log) (all []string) {
	err := log.Read(t.Context(), Request{}, func(f Result) error {
		text := f.Notice
		for key, value := range jsonline.Fields(f.Line) {
			if !slices.Contains([]string{"time", "worker", "run"}, string(key)) {
				text += fmt.Sprintf("%s=%s ", key, value)
			}
		}
		all = append(all, text)
		return nil
	})
	testutil.Must(t, err)
	return all
}

func inUTF16(order binary.AppendByteOrder, text string) (b []byte) {
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return b
}

func compressed(format string, text []byte) []byte {
	var b bytes.Buffer
	var w io.WriteCloser
	switch format {
	case "gzip":
		w = gzip.NewWriter(&b)
	case "zstd":
		w, _ = zstd.NewWriter(&b, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<16), zstd.WithEncoderLevel(zstd.SpeedFastest))
	default:
		return text
	}
	w.Write(text)
	w.Close()
	return b.Bytes()
}

func TestFilesAndPipesReadAlike(t *testing.T) {
	samples := []string{
		"nohup: ignoring input", "größe 🙂 上 \u0d0a", "ERROR: 失敗 𝔘",
		"Traceback (most recent call last):\n  File \"a.py\", line 5, in f\n    g()\nValueError: bad row",
		`{"time":"2026-03-10T10:00:00Z","severity":"ERROR","msg":"disk full","n":1}`, `{"severityText":"WARN","body":"é"}`,
		`10.0.0.2 - - [10/Mar/2026:11:00:00 +0000] "-" 400 0`, "241130 080002 148 WARN dfs.DataNode: slow disk",
	}
	for _, f := range parse.Formats {
		samples = append(samples, f.Example)
	}
	encodings := []func(string) []byte{
		func(s string) []byte { return []byte(s) },
		func(s string) []byte { return inUTF16(binary.LittleEndian, "\ufeff"+s) },
		func(s string) []byte { return inUTF16(binary.BigEndian, "\ufeff"+s) },
		func(s string) []byte { return []byte("\ufeff" + s) },
	}
	for seed := range uint64(6) {
		random := rand.New(rand.NewPCG(seed, 57))
		lines := []string{"starting", "2026-03-10 10:00:00,000 ERROR etl: bad row"}
		for range random.IntN(200) {
			lines = append(lines, samples[random.IntN(len(samples))])
		}
		text := strings.Join(lines, "\n") + "\n"[:random.IntN(2)]
		fromFile := func(stored []byte) []string {
			path := filepath.Join(t.TempDir(), "app.log")
			testutil.Must(t, os.WriteFile(path, stored, 0o600))
			return contents(t, open(t, path))
		}
		want := fromFile([]byte(text))
		if len(want) < len(lines)/2 || !strings.HasPrefix(want[1], `level="error" logger="etl"`) {
			t.Fatalf("seed %d: %q", seed, want)
		}
		for encoding, encode := range encodings {
			for _, format := range []string{"plain", "gzip", "zstd"} {
				end := []string{"\n", "\r\n", "\r"}[random.IntN(3)]
				stored := compressed(format, encode(strings.ReplaceAll(text, "\n", end)))
				piped, w := openStdin(t)
				size := 1 + random.IntN(300)
				go func() {
					for piece := range slices.Chunk(stored, size) {
						w.Write(piece)
					}
					w.Close()
				}()
				for source, got := range map[string][]string{"pipe": contents(t, piped), "file": fromFile(stored)} {
					if !slices.Equal(got, want) {
						t.Fatalf("seed %d, %s, %s, encoding %d, line end %q:\n%s\nwant\n%s", seed, source, format, encoding, end,
							strings.Join(got, "\n"), strings.Join(want, "\n"))
					}
				}
			}
		}
	}
}

func TestUTF16WithoutMarkIsRefused(t *testing.T) {
	for _, text := range []string{
		externalLines(1, 2), "ERROR no cash", "失敗しました: 接続が拒否されました 2026-03-10 10:00:00\r\n",
		"2026-03-10 10:00:00 ERROR " + strings.Repeat("невозможно установить соединение ", 4) + "\n",
	} {
		for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
			path := filepath.Join(t.TempDir(), "app.log")
			testutil.Must(t, os.WriteFile(path, inUTF16(order, text), 0o600))
			piped, w := openStdin(t)
			w.Write(inUTF16(order, text))
			w.Close()
			for _, log := range []*Log{open(t, path), piped} {
				err := log.Read(t.Context(), Request{}, func(f Result) error { return fmt.Errorf("got the result %q", f.Line) })
				if err == nil || !strings.Contains(err.Error(), "UTF-16 without a byte order mark") {
					t.Errorf("%q in %v: got %v, want an error that names the cause", text, order, err)
				}
			}
		}
	}
}

func TestNULsInUTF8AreNotTakenForUTF16(t *testing.T) {
	const line = "2026-03-10 10:00:00 ERROR failed: "
	for _, text := range []string{line + "sh\x00-c\x00ls\x00\n", line + strings.Repeat("\x00", 4096) + "\n"} {
		path := filepath.Join(t.TempDir(), "app.log")
		testutil.Must(t, os.WriteFile(path, []byte(text), 0o600))
		if got := contents(t, open(t, path)); len(got) != 1 || !strings.HasPrefix(got[0], `level="error"`) {
			t.Errorf("got %.200q, want one error record", got)
		}
	}
}

func TestTruncatedCompressedPipeIsReported(t *testing.T) {
	log, w := openStdin(t)
	stored := compressed("gzip", []byte(externalLines(1, 2)))
	w.Write(stored[:len(stored)-4])
	w.Close()
	if got := contents(t, log); len(got) != 3 || !strings.Contains(got[2], "stdin is truncated or damaged") {
		t.Errorf("%q", got)
	}
}

func TestFollowedPipeShowsAShortLineWithoutATime(t *testing.T) {
	log, w := openStdin(t)
	w.WriteString("ok\n") // as long as a byte order mark
	shown := errors.New("shown")
	if err := log.Follow(t.Context(), Request{}, func(Result) error { return shown }, func() error { return nil }); !errors.Is(err, shown) {
		t.Error(err)
	}
}

func TestTimeFilterOnPipeWithoutTimesGetsANote(t *testing.T) {
	const undated = "03/13/2026 01:20:10 PM ERROR no cash\n"
	for _, tt := range []struct {
		text  string
		spec  filter.Spec
		noted bool
	}{
		{undated, filter.Spec{Since: "2000-01-01"}, true},
		{undated, filter.Spec{Until: "2200-01-01"}, true},
		{undated, filter.Spec{Filters: []string{"not time<2000-01-01"}}, true},
		{undated, filter.Spec{Grep: []string{"03/13/2026"}}, false}, // what the note suggests
		{"2026-03-13 13:20:10 ERROR no cash\n", filter.Spec{Since: "2000-01-01"}, false},
	} {
		log, w := openStdin(t)
		w.WriteString(tt.text)
		w.Close()
		f, err := tt.spec.Parse(noon)
		testutil.Must(t, err)
		var lines, notes string
		testutil.Must(t, log.Read(t.Context(), Request{Selection: Selection{Filter: f}}, func(r Result) error {
			lines, notes = lines+string(r.Line), notes+r.Notice
			return nil
		}))
		if !strings.Contains(lines, "no cash") || strings.Contains(notes, "no time was recognised") != tt.noted {
			t.Errorf("%+v: got %q and the notes %q; want the record, and a note: %v", tt.spec, lines, notes, tt.noted)
		}
	}
}
