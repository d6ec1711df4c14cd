package main

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/bench/job"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// writeLog keeps each write apart.
type writeLog []string

func (l *writeLog) Write(p []byte) (int, error) {
	*l = append(*l, string(p))
	return len(p), nil
}

// A peer's row holds only if its worker uses the library, and makes the writes, that the row names.
func TestSyslogClientUsesItsLibraryAndItsWrites(t *testing.T) {
	const records = 3
	for _, library := range []struct{ variable, level string }{
		{"BENCH_LOGRUS", `"level":"info","msg"`},
		{"BENCH_SLOG", `"level":"INFO","msg"`},
	} {
		for unbuffered, wantWrites := range map[string]int{"": 1, "1": records} {
			t.Run(library.variable+",BENCH_UNBUFFERED="+unbuffered, func(t *testing.T) {
				t.Setenv(library.variable, "1")
				t.Setenv("BENCH_UNBUFFERED", unbuffered)
				w := worker{job.Job{Records: records}}
				var writes writeLog
				out := w.syslogTo(&writes)
				w.Each(w.logTo(out))
				testutil.Must(t, out.buffer.Flush())

				if len(writes) != wantWrites {
					t.Errorf("got %d writes, want %d: %q", len(writes), wantWrites, writes)
				}
				sent := strings.Join(writes, "")
				if strings.Count(sent, out.head+"{") != records || !strings.Contains(sent, library.level) {
					t.Errorf("got %q, want %d records with a header and %s", sent, records, library.level)
				}
			})
		}
	}
}
