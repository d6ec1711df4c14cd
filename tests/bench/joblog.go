package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
)

var nightsDir = flag.String("nights", "", "directory that keeps the logs of the measures one-job* and job-field for the next run (12 GB); empty: none")

// recordsPerJob make 53 MB of JSON.
const recordsPerJob = 150_000

// logSpec describes a log of equal jobs that ran one after another.
type logSpec struct {
	name    string
	jobs    int
	options string // of the handler
}

var (
	oneNight   = logSpec{"alone", 1, ""}
	plainLog   = logSpec{"plain", 20, ""}
	rotatedLog = logSpec{"rotated", 200, "?rotate=100MiB"}
	zstdLog    = logSpec{"zstd", 20, "?rotate=20MiB&compress=zstd"}
)

// A jobLog is such a log, with the job in its middle.
type jobLog struct {
	logbraid, dir string
	middle        listedJob
}

type listedJob struct {
	Number         int
	ID             string
	Started, Ended time.Time
}

// open writes the log unless it exists, and lists its jobs, which builds the index.
func (n logSpec) open(ctx context.Context, b *Bench) (l jobLog, err error) {
	if l.logbraid, err = b.command(ctx, "logbraid"); err != nil {
		return l, err
	}
	if l.dir, err = filepath.Abs(filepath.Join(cmp.Or(*nightsDir, b.Dir), n.name)); err != nil {
		return l, err
	}
	if _, err := os.Stat(l.dir); err != nil {
		if err := n.write(ctx, l, filepath.Join(b.Dir, "night")); err != nil {
			return l, err
		}
	}
	var c cost
	if err := c.run(ctx, "", l.command("jobs", "--json")); err != nil {
		return l, err
	}
	var jobs []listedJob
	if err := json.Unmarshal(c.output, &jobs); err != nil {
		return l, err
	}
	if len(jobs) != n.jobs {
		return l, fmt.Errorf("%s has %d jobs, want %d; delete it", l.dir, len(jobs), n.jobs)
	}
	l.middle = jobs[(n.jobs-1)/2]
	return l, nil
}

func (n logSpec) write(ctx context.Context, l jobLog, lines string) error {
	if err := writeJobOutput(lines); err != nil {
		return err
	}
	defer os.Remove(lines)
	for range n.jobs {
		cmd := exec.CommandContext(ctx, l.logbraid, "run", "-q", "--app", "night", "--fsync", "never", "--dir", l.dir,
			"--handler", "json://"+l.dir+"/app.jsonl"+n.options, "--", "cat", lines)
		cmd.Stderr = os.Stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("write %s: %w", l.dir, err)
		}
	}
	return nil
}

// writeJobOutput writes what one job prints.
func writeJobOutput(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	out, r := bufio.NewWriter(f), rand.New(rand.NewPCG(5, 6))
	for i := range recordsPerJob {
		level := "info"
		if i%5000 == 0 {
			level = "error"
		}
		fmt.Fprintf(out, `{"level":%q,"msg":"epoch done","trial":%d,"loss":%f,"label":"%0150d"}`+"\n", level, i%300, r.Float64(), i)
	}
	return errors.Join(out.Flush(), f.Close())
}

func (l jobLog) command(args ...string) []string {
	return append(append([]string{l.logbraid}, args...), "--dir", l.dir)
}

// size returns the stored bytes of the files that contain a text; with "" those of all.
func (l jobLog) size(text string) (size int64, err error) {
	paths, err := filepath.Glob(filepath.Join(l.dir, layout.DefaultLog+"*"))
	if err != nil {
		return 0, err
	}
	for _, path := range paths {
		info, err1 := os.Stat(path)
		found, err2 := fileContains(path, []byte(text))
		if err := errors.Join(err1, err2); err != nil {
			return 0, err
		}
		if found {
			size += info.Size()
		}
	}
	return size, nil
}

func fileContains(path string, text []byte) (bool, error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	plain, err := layout.Decompress(f)
	if err != nil {
		return false, err
	}
	defer plain.Close()
	for lines := layout.NewLineReader(plain); ; {
		line, err := lines.Next()
		if err == io.EOF {
			return false, nil
		}
		if err != nil || bytes.Contains(line, text) {
			return err == nil, err
		}
	}
}
