package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestWarehouseReadsACompressedFileOnce(t *testing.T) {
	const records = 20*batchSize + 1
	const line = `{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"","msg":%q,"id":%d,` +
		`"app":"etl","worker":"w","run":"AAAAAAAAAA","seq":%[2]d}` + "\n"
	var text strings.Builder
	for seq := 1; seq < records; seq++ {
		fmt.Fprintf(&text, line, rand.Text()+rand.Text(), seq)
	}
	compressed := testutil.Gzip(text.String())
	r := newRig(t)
	t.Chdir(r.dir)
	testutil.Must(t, os.Mkdir("logs", 0o755))
	testutil.WriteFile(t, "logs/app.jsonl.000001.gz", compressed)
	testutil.WriteFile(t, "logs/app.jsonl", fmt.Sprintf(line, "in a partial batch", records))

	before := bytesRead(t)
	synctest.Test(t, func(t *testing.T) { // so that no batch times out on a busy machine
		ctx, cancel := context.WithTimeout(t.Context(), 2*batchWait)
		defer cancel()
		testutil.Must(t, run(ctx, ""))
	})
	ratio := float64(bytesRead(t)-before) / float64(len(compressed))
	t.Logf("read %.2f times the file's size", ratio)
	if rows := r.rows(); rows != records || ratio >= 2 {
		t.Errorf("got %d rows from %.2f passes, want %d from one", rows, ratio, records)
	}
}

func bytesRead(t *testing.T) (n int) {
	counters, err := os.ReadFile("/proc/self/io")
	if err != nil {
		t.Skip(err)
	}
	testutil.Value(fmt.Sscanf(string(counters), "rchar: %d", &n))
	return n
}
