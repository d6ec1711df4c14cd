//go:build unix

package compat

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// sampleLogs are log directories and other programs' files, all in one directory.
type sampleLogs struct {
	dir   string
	times []string // one within each round of jobs
}

// writeSampleLogs runs three rounds of jobs. Within a round the records of all sources have the same times, so a merge has
// many ties. The directory "damaged" is a backup of "zstd" that lacks a file and has a torn line.
func writeSampleLogs(t *testing.T, writer tree, random *rand.Rand) sampleLogs {
	logs := sampleLogs{dir: t.TempDir()}
	path := func(name string) string { return filepath.Join(logs.dir, name) }
	for round := range 3 {
		began := time.Now().UTC()
		logs.times = append(logs.times, began.Add(30*time.Millisecond).Format(time.RFC3339Nano))
		for i, name := range []string{"zstd", "gzip", "plain"} {
			handler := "json://" + name + "/app.jsonl"
			if name != "plain" {
				handler += "?rotate=16KiB&compress=" + name
			}
			app := []string{"etl", "web"}[(round+i)%2]
			ending := []string{"exit 0", "exit 2", "kill -9 $$"}[(round+i)%3]
			testutil.WriteFile(t, path("input"), sampleLines(random, began, jsonLine))
			const job = `logbraid run --dir %s --handler '%s' --app %s -- sh -c 'cat input; %s'`
			if r := writer.sh(t, logs.dir, "", fmt.Sprintf(job, name, handler, app, ending)); r.stdout == "" {
				t.Fatalf("the job did not run: %+v", r)
			}
		}
		testutil.AppendFile(t, path("service.jsonl"), sampleLines(random, began, jsonLine))
		testutil.AppendFile(t, path("logfmt.log.gz"), testutil.Gzip(sampleLines(random, began, logfmtLine)))
		testutil.AppendFile(t, path("python.log"), sampleLines(random, began, pythonLine)+traceback)
	}
	shell(t, logs.dir, "cp -R zstd damaged")
	compressed, _ := filepath.Glob(path("damaged/*.zst"))
	if len(compressed) < 2 {
		t.Fatalf("got the compressed files %q, want at least two", compressed)
	}
	testutil.Must(t, os.Remove(compressed[1]))
	testutil.AppendFile(t, path("damaged/app.jsonl"), "torn\n")
	return logs
}

// The formats of sampleLines. Their arguments are time, level, logger, message, trial, gain and route.
const (
	jsonLine   = `{"time":%q,"level":%q,"logger":%q,"msg":%q,"trial":%d,"gain":%v,"route":%q}`
	logfmtLine = `time=%s level=%s logger=%s msg=%q trial=%d gain=%v route=%s`
	pythonLine = `%s %s %s: %s trial=%d gain=%v route=%s`
)

const traceback = `Traceback (most recent call last):
  File "load.py", line 7, in <module>
    connect()
ConnectionError: refused
`

func sampleLines(random *rand.Rand, began time.Time, format string) string {
	var text strings.Builder
	for i := range 200 {
		level, msg := "INFO", "row loaded"
		switch random.IntN(20) {
		case 0:
			level, msg = "ERROR", "connection refused"
		case 1, 2:
			level, msg = "WARNING", fmt.Sprintf("slow: took %d ms", random.IntN(900))
		}
		at := began.Add(time.Duration(i/3) * time.Millisecond).Format(time.RFC3339Nano)
		logger := testutil.OneOf(random, "load", "load.sql", "http")
		route := testutil.OneOf(random, "/api/a", "/api/b", "/größe")
		fmt.Fprintf(&text, format+"\n", at, level, logger, msg, random.IntN(40), float64(random.IntN(200)-100)/4, route)
	}
	return text.String()
}
