//go:build unix

package index

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"os"
	"slices"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const writersIndex, readersIndex = ".logbraid/times", ".logbraid/index/*"

func (h *history) indexFiles() []string {
	return append(h.files(writersIndex), h.files(readersIndex)...)
}

// index returns the contents of the index by path.
func (h *history) index() map[string][]byte {
	index := map[string][]byte{}
	for _, path := range h.indexFiles() {
		index[path] = testutil.Value(os.ReadFile(path))
	}
	return index
}

func (h *history) setIndex(index map[string][]byte) {
	for _, path := range h.indexFiles() {
		testutil.Must(h.t, os.Remove(path))
	}
	for path, text := range index {
		testutil.Must(h.t, os.WriteFile(path, text, 0o600))
	}
}

// corruptIndex applies each kind of damage to an intact index.
func (h *history) corruptIndex() {
	for range 20 { // a small log needs none
		if len(h.files(readersIndex)) == 0 {
			h.oneJob()
			h.ask(h.program, "jobs")
		}
	}
	intact, r := h.index(), h.forkRandom()
	if len(h.files(readersIndex)) == 0 {
		h.t.Fatalf("there is no index in %s", readersIndex)
	}
	for _, damage := range []func(*rand.Rand, []byte) []byte{truncate, zeroRange, changeDigits, mixLines} {
		corrupted := maps.Clone(intact)
		for path, text := range corrupted {
			corrupted[path] = damage(r, slices.Clone(text))
		}
		h.compare(func(q question) error {
			h.setIndex(corrupted) // the last question may have repaired it
			return h.againstScan(q)
		})
	}
}

func truncate(r *rand.Rand, text []byte) []byte { return text[:r.IntN(len(text)+1)] }

func zeroRange(r *rand.Rand, text []byte) []byte {
	from := r.IntN(len(text) + 1)
	clear(text[from:min(len(text), from+512)])
	return text
}

// changeDigits leaves the syntax valid, so only a checksum detects it. It spares the zones of 0.5.0, which have none.
func changeDigits(r *rand.Rand, text []byte) []byte {
	for line := range bytes.Lines(text) {
		if bytes.HasPrefix(line, []byte(`{"version"`)) && !bytes.Contains(line, []byte(`"oldest"`)) {
			continue
		}
		for i, c := range line {
			if digit := '1' <= c && c <= '9'; digit && r.IntN(30) == 0 {
				line[i] = '1' + byte(r.IntN(9))
			}
		}
	}
	return text
}

// mixLines drops, repeats and reorders whole lines.
func mixLines(r *rand.Rand, text []byte) []byte {
	lines := bytes.Split(text, []byte("\n"))
	for range 1 + len(lines)/4 {
		lines[r.IntN(len(lines))] = testutil.OneOf(r, lines...)
	}
	return bytes.Join(lines, []byte("\n"))
}
