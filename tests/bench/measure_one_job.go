package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// oneJob measures questions about the middle job of a log, once the index is built. Bytes read are rchar of /proc/PID/io.
func oneJob(n logSpec) func(context.Context, *Bench) ([]Result, error) {
	return func(ctx context.Context, b *Bench) ([]Result, error) {
		alone, err1 := oneNight.open(ctx, b)
		l, err2 := n.open(ctx, b)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		cpu, err1 := l.compareCPU(ctx, b, alone)
		reads, err2 := l.reads(ctx, alone)
		page, err3 := l.firstPage(ctx)
		return append(slices.Concat(cpu, reads), page), errors.Join(err1, err2, err3)
	}
}

var jobQuestions = []string{"query count", "errors", "logs --level error"}

// jobCommand returns the command for a question about the middle job.
func (l jobLog) jobCommand(question string) []string {
	return l.command(append(strings.Fields(question), "--job", strconv.Itoa(l.middle.Number))...)
}

// compareCPU compares with a directory that has only one job, and so needs no --job.
func (l jobLog) compareCPU(ctx context.Context, b *Bench, alone jobLog) (results []Result, err error) {
	for _, question := range jobQuestions {
		c, err := b.runInterleaved(ctx, "", l.jobCommand(question), alone.command(strings.Fields(question)...))
		if err != nil {
			return nil, err
		}
		if len(bytes.Fields(c[0].output)) != len(bytes.Fields(c[1].output)) { // times and IDs differ
			return nil, fmt.Errorf("%s prints\n%.500s\nand for the job alone\n%.500s", question, c[0].output, c[1].output)
		}
		pair := c[0].cpuPair("the job alone", &c[1])
		results = append(results, compareCosts("`"+question+" --job N`: CPU time", pair, 1.5+0.020/pair.Theirs))
	}
	return results, nil
}

func (l jobLog) reads(ctx context.Context, alone jobLog) (results []Result, err error) {
	whole, err1 := l.size("")
	job, err2 := alone.size("")
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	since, until := l.middle.Started.Format(time.RFC3339Nano), l.middle.Ended.Format(time.RFC3339Nano)
	for _, q := range []struct {
		what    string
		command []string
		limit   int64
		onPage  bool
	}{
		{"`jobs`", l.command("jobs"), whole / 50, true},
		{"`logs --job N --tail 10`", l.jobCommand("logs --tail 10"), tailLimit, true},
		{"`fields --job N`", l.jobCommand("fields"), job * 3 / 2, false},
		{"`query count` with the job's `--since` and `--until`", l.command("query", "count", "--since", since, "--until", until), job * 3 / 2, true},
		{"`errors` with the same", l.command("errors", "--since", since, "--until", until), job * 3 / 2, false},
		{"`errors --job N` that finds none", l.jobCommand("errors --level fatal"), job * 3 / 2, false},
		{"`errors --new`, which compares two jobs", l.command("errors", "--new"), job * 3, false},
	} {
		read, err := bytesReadBy(ctx, q.command)
		if err != nil {
			return nil, err
		}
		result := bytesReadResult(q.what, read, q.limit, fmt.Sprintf("of %d", whole/1e6))
		result.TerminalOnly = !q.onPage
		results = append(results, result)
	}
	return results, nil
}

// tailLimit is how many bytes may be read for the newest records of a job.
const tailLimit = 8e6

func (l jobLog) firstPage(ctx context.Context) (Result, error) {
	s, stop, err := servePage(ctx, l.logbraid, l.dir)
	if err != nil {
		return Result{}, err
	}
	defer stop()
	_, read, err := s.page(ctx, "job="+l.middle.ID)
	return bytesReadResult("the page's first lines of the job", read, tailLimit, "200 lines"), err
}

// oneCompressedJob checks that only the files of the job are decompressed: no others are read.
func oneCompressedJob(ctx context.Context, b *Bench) (results []Result, err error) {
	l, err := zstdLog.open(ctx, b)
	if err != nil {
		return nil, err
	}
	whole, err1 := l.size("")
	own, err2 := l.size(l.middle.ID)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	for _, question := range jobQuestions {
		read, err := bytesReadBy(ctx, l.jobCommand(question))
		if err != nil {
			return nil, err
		}
		results = append(results, bytesReadResult("`"+question+" --job N`", read, own*3/2, fmt.Sprintf("its files have %.1f of %d", float64(own)/1e6, whole/1e6)))
	}
	return results, nil
}

func bytesReadResult(what string, read, limit int64, detail string) Result {
	return Result{What: what + ": MB read", Got: float64(read) / 1e6, Limit: float64(limit) / 1e6, AtMost: true, Detail: detail}
}
