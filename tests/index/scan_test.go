//go:build unix

package index

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type record struct {
	Time                    time.Time
	Level, Logger, Msg, Run string
	Seq, N                  int

	job string // "": its run names none, and retention has deleted the start of its collector
}

func (h *history) files(pattern string) []string {
	return testutil.Value(filepath.Glob(filepath.Join(h.root, "logs", pattern)))
}

// logFiles returns the oldest first. Of a file that is being compressed it returns the original.
func (h *history) logFiles() []string {
	rotated := slices.CompactFunc(h.files("app.jsonl.[0-9]*"), func(a, b string) bool { return generation(a) == generation(b) })
	if h.logrotates {
		slices.Reverse(rotated)
	}
	return append(rotated, h.files("app.jsonl")...)
}

func generation(path string) string { return strings.Split(filepath.Base(path), ".")[2] }

// scan reads every record. It may fail while a job writes.
func (h *history) scan() (all []record, err error) {
	collector := ""
	for _, path := range h.logFiles() {
		text, err := readText(path)
		if err != nil {
			return nil, err
		}
		records, err := parse(text)
		if err != nil {
			return nil, err
		}
		for _, r := range records {
			job, _, named := strings.Cut(r.Run, "-")
			if r.Msg == "logbraid collector started" {
				collector = job
			}
			r.job = collector
			if named {
				r.job = job
			}
			all = append(all, r)
		}
	}
	return all, nil
}

func (h *history) retryScan() (all []record) {
	harness.Until(h.t, "a readable log", func() bool {
		var err error
		all, err = h.scan()
		return err == nil
	})
	return all
}

// parse skips a torn last line.
func parse(text []byte) (all []record, err error) {
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		if head, rest, padded := bytes.Cut(line, []byte(`"pad":"`)); padded { // decoding it would take most of the test's time
			line = slices.Concat(head, rest[bytes.IndexByte(rest, ',')+1:])
		}
		var r record
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

func readText(path string) ([]byte, error) {
	stored, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	switch filepath.Ext(path) {
	case ".gz":
		return io.ReadAll(testutil.Value(gzip.NewReader(bytes.NewReader(stored))))
	case ".zst":
		decoder := testutil.Value(zstd.NewReader(nil))
		defer decoder.Close()
		return decoder.DecodeAll(stored, nil)
	}
	return stored, nil
}

// isOwn reports whether logbraid wrote the record. That includes the ending that exec logs for its command.
func (r record) isOwn() bool { return r.Logger == "logbraid" || r.Logger == "exec" }
