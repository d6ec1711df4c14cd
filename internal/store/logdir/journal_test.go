package logdir

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestDamagedJournalLosesNoRecord truncates the journal at every byte, and corrupts every byte; the short run tries every
// seventh. What cannot be read is rebuilt from the log files, so nothing is written twice and nothing is missing.
func TestDamagedJournalLosesNoRecord(t *testing.T) {
	d := newDriver(t)
	testutil.Must(t, errors.Join(d.open(newDisk().mount(), SyncPolicy(0)), d.script()))
	d.mount.kill()
	for name, damage := range map[string]func(text []byte, at int) []byte{
		"cut":     func(text []byte, at int) []byte { return text[:at] },
		"changed": func(text []byte, at int) []byte { text = slices.Clone(text); text[at] ^= 1; return text },
	} {
		t.Run(name, func(t *testing.T) {
			journal := d.mount.disk.file(logDir + "/" + journalName).data
			for at := 0; at < len(journal); at += long.Sample(7, 1) {
				e := *d
				e.t, e.acked, e.sent = t, maps.Clone(d.acked), maps.Clone(d.sent)
				disk := d.mount.disk.clone()
				disk.file(logDir + "/" + journalName).data = damage(journal, at)
				if err := e.open(disk.mount(), SyncPolicy(0)); err != nil {
					t.Fatalf("byte %d: %v", at, err)
				}
				if err := errors.Join(checkBounds(e.table, d.acked, d.sent), disk.check(e.table), e.commit(), e.dir.Close(), disk.check(e.table)); err != nil {
					t.Fatalf("byte %d of %d: %v; %v", at, len(journal), err, e.events)
				}
			}
		})
	}
}

// TestReadJournal checks the journal's text, and how journals of later versions are read.
func TestReadJournal(t *testing.T) {
	disk := newDisk()
	disk.now = disk.now.In(time.FixedZone("IST", 19800)) // the journal is in UTC all the same
	m := disk.mount()
	d, err := Open(t.Context(), logDir, Options{FS: m, synchronous: true, Clock: func() time.Time { return m.disk.now }})
	testutil.Must(t, err)
	f, err := d.OpenFile("app.jsonl", FileOptions{})
	testutil.Must(t, err)
	f.Append([]byte("one\n"))
	testutil.Must(t, d.Commit(Commit{Runs: []RunWithID{{ID: "r1", Run: Run{Subject: "logs.etl.w3", LastSeq: 1}}}}))
	m.kill()
	node := disk.file(logDir + "/" + journalName)
	const want = `{"format":"logbraid journal","version":1,"boot":"boot 0","crc":"CRC"}
{"n":1,"time":"2027-01-15T08:00:00Z","synced":1,"crc":"CRC"}
{"n":2,"time":"2027-01-15T08:00:00Z","synced":2,"files":[{"path":"app.jsonl","gen":1,"from":0,"to":0,"sum":0,"inode":7,"born":1800000000}],"crc":"CRC"}
{"n":3,"time":"2027-01-15T08:00:00Z","runs":[{"id":"r1","subject":"logs.etl.w3","last":1}],"files":[{"path":"app.jsonl","gen":1,"from":0,"to":4,"sum":2721553421,"head":2053932785,"lines":1}],"crc":"CRC"}
`
	var got strings.Builder
	for l := range strings.Lines(string(node.data)) {
		got.WriteString(l[:len(l)-11] + "CRC\"}\n")
	}
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", got.String(), want)
	}

	// A later minor version has more keys, which are ignored.
	line, err := journal.AppendLine(nil, map[string]any{"n": 4, "time": disk.now, "host": "db1", "runs": []any{map[string]any{"id": "r1", "last": 2, "pid": 7}}})
	testutil.Must(t, err)
	node.data = append(node.data, line...)
	d, err = Open(t.Context(), logDir, Options{FS: disk.mount(), synchronous: true})
	if err != nil || d.Runs()["r1"].LastSeq != 2 {
		t.Fatal(err, d.Runs())
	}
	testutil.Must(t, d.Close())
	// A journal of a later major version is rebuilt.
	line, _ = journal.AppendLine(nil, journal.Header{Format: journal.Format, Version: journal.Version + 1})
	disk.file(logDir + "/" + journalName).data = line
	d, err = Open(t.Context(), logDir, Options{FS: disk.mount(), synchronous: true})
	if err != nil || d.RunsOrigin() != OriginRebuilt {
		t.Fatal(err)
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

func FuzzJournal(f *testing.F) {
	text, _ := journal.AppendLine(nil, journal.Header{Format: journal.Format, Version: journal.Version})
	for n := range 3 {
		text, _ = journal.AppendLine(text, &journal.Entry{Number: uint64(n + 1), SyncedUpTo: uint64(n), Runs: []RunWithID{{ID: fmt.Sprint(n), Run: Run{LastSeq: 7}}}})
	}
	f.Add(text)
	f.Add(text[:len(text)-30])
	f.Fuzz(func(t *testing.T, text []byte) {
		h := journal.Parse(text)
		for i, e := range h.Entries {
			if e.Number != h.Entries[0].Number+uint64(i) {
				t.Errorf("entry %d after %d", e.Number, h.Entries[0].Number)
			}
		}
	})
}
