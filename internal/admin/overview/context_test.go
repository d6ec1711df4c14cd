package overview

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// withSeq replaces the seq in a line that recordAt returned.
func withSeq(line []byte, seq int) string {
	return fmt.Sprintf("%s%d}", line[:len(line)-len("1}")], seq)
}

func TestContextOfDeadChildHasOnlyItsRecords(t *testing.T) {
	var file []byte
	for seq := 1; seq <= 40; seq++ {
		if seq == 30 {
			file = fmt.Appendf(file, "%s\n", withSeq(recordAt(0, withPID(childKilled, 30), "a", "w1", "R"), seq))
			continue
		}
		pid := 300
		if seq%8 == 0 {
			pid = 30
		}
		file = fmt.Appendf(file, "%s\n", withSeq(recordAt(0, withPID(anInfo, pid), "a", "w1", "R"), seq))
	}
	path := filepath.Join(t.TempDir(), "app.jsonl")
	testutil.Must(t, os.WriteFile(path, file, 0o600))
	log, err := reader.Open(path)
	testutil.Must(t, err)
	var seqs []uint64
	err = ReadRecordContext(t.Context(), log, reader.Ref{Run: "R", Seq: 30}, 1, func(f reader.Result) error {
		r, err := record.Parse(f.Line)
		seqs = append(seqs, r.Seq)
		return err
	})
	if err != nil || fmt.Sprint(seqs) != "[16 24 30]" {
		t.Errorf("records %v, %v", seqs, err)
	}
}

func TestContextOfKilledContainerHasItsWorkersRecords(t *testing.T) {
	const died = `"error","logger":"logbraid","msg":"worker died","pid":1`
	file := fmt.Sprintf("%s\n%s\n%s\n%s\n",
		recordAt(1, anInfo, "a", "w1", "DEAD"), recordAt(2, anInfo, "a", "w2", "OTHER"),
		recordAt(4, anInfo, "a", "w1", "NEXT"), recordAt(3, died, "a", "w1", "WRAPPER"))
	log := testutil.Value(reader.Open(testutil.WriteFile(t, filepath.Join(t.TempDir(), "app.jsonl"), file)))
	var runs []string
	err := ReadRecordContext(t.Context(), log, reader.Ref{Run: "WRAPPER", Seq: 1}, 5, func(f reader.Result) error {
		r, err := record.Parse(f.Line)
		runs = append(runs, r.Run)
		return err
	})
	if want := "[DEAD WRAPPER]"; err != nil || fmt.Sprint(runs) != want {
		t.Errorf("got the runs %v and %v, want %s", runs, err, want)
	}
}
