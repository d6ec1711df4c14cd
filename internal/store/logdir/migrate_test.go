package logdir

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// testdata/binary is from the release with the binary journal: one worker's three records, and only a text handler.
func TestBinaryJournalIsMigrated(t *testing.T) {
	read := func(name string) []byte {
		text, err := os.ReadFile("testdata/binary/" + name)
		testutil.Must(t, err)
		return text
	}
	whole, log := read("journal"), read("app.txt")
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 1
	for name, c := range map[string]struct {
		first, second []byte
		uncommitted   string
	}{
		"stopped":                 {whole, whole, ""},
		"killed before the entry": {whole, whole, "a record that is resent\nand a to"},
		"killed within the entry": {append(bytes.Clone(whole), "LBj\x01\x20"...), nil, "a record that is resent\n"},
		"one copy damaged":        {flipped, whole, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, Options{Sync: SyncNever})
			s.must(errors.Join(s.Close(), os.WriteFile(s.absPath("app.txt"), append(bytes.Clone(log), c.uncommitted...), 0o640),
				os.WriteFile(s.absPath(journalName), c.first, 0o640), os.WriteFile(s.absPath(journalCopyName), c.second, 0o640)))
			for range 2 {
				s.open()
				s.expectEvents()
				runs := slices.Collect(maps.Values(s.Runs()))
				if !slices.ContainsFunc(runs, func(r Run) bool { return r.LastSeq >= 3 && r.Ended && !r.Uncertain }) || s.RunsOrigin() != OriginComplete {
					t.Error(runs, s.RunsOrigin())
				}
				s.must(s.Close())
			}
			if now, err := os.ReadFile(s.absPath("app.txt")); !bytes.Equal(now, log) {
				t.Errorf("%s %v", now, err)
			}
			if _, err := os.Stat(s.absPath(journalCopyName)); err == nil {
				t.Error("the copy of the old journal stays")
			}
		})
	}
	// Truncated at any offset, it must read as the journal of an earlier moment.
	var size int64
	for n := range len(whole) + 1 {
		now := journal.ParseBinary(time.Time{}, whole[:n]).ApplyAll().Files["app.txt"].To
		if now < size || n == len(whole) && now != int64(len(log)) {
			t.Fatalf("cut at %d it covers %d bytes, before that %d", n, now, size)
		}
		size = now
	}
}
