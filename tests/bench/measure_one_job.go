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

// oneJob measures questions about the middle job of a log, once the index is built.
func oneJob(n nights) func(context.Context, *Bench) ([]Bar, error) {
	return func(ctx context.Context, b *Bench) ([]Bar, error) {
		alone, err1 := oneNight.open(ctx, b)
		l, err2 := n.open(ctx, b)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		cpu, err1 := l.cpuBeside(ctx, b, alone)
		reads, err2 := l.reads(ctx, alone)
		page, err3 := l.firstPage(ctx)
		return append(slices.Concat(cpu, reads), page), errors.Join(err1, err2, err3)
	}
}

var jobQuestions = []string{"query count", "errors", "logs --level error"}

// aboutJob returns the command for a question about the middle job.
func (l nightLog) aboutJob(question string) []string {
	return l.command(append(strings.Fields(question), "--job", strconv.Itoa(l.middle.Number))...)
}

// cpuBeside compares with a directory that has only one job, and so needs no --job.
func (l nightLog) cpuBeside(ctx context.Context, b *Bench, alone nightLog) (bars []Bar, err error) {
	for _, question := range jobQuestions {
		c, err := b.inTurns(ctx, "", l.aboutJob(question), alone.command(strings.Fields(question)...))
		if err != nil {
			return nil, err
		}
		if len(bytes.Fields(c[0].output)) != len(bytes.Fields(c[1].output)) { // times and IDs differ
			return nil, fmt.Errorf("%s prints\n%.500s\nand for the job alone\n%.500s", question, c[0].output, c[1].output)
		}
		pair := c[0].cpuBeside("the job alone", &c[1])
		bars = append(bars, versus("`"+question+" --job N`: CPU time", pair, 1.5+0.020/pair.Theirs))
	}
	return bars, nil
}

func (l nightLog) reads(ctx context.Context, alone nightLog) (bars []Bar, err error) {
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
		{"`logs --job N --tail 10`", l.aboutJob("logs --tail 10"), tailLimit, true},
		{"`fields --job N`", l.aboutJob("fields"), job * 3 / 2, false},
		{"`query count` with the job's `--since` and `--until`", l.command("query", "count", "--since", since, "--until", until), job * 3 / 2, true},
		{"`errors` with the same", l.command("errors", "--since", since, "--until", until), job * 3 / 2, false},
		{"`errors --job N` that finds none", l.aboutJob("errors --level fatal"), job * 3 / 2, false},
		{"`errors --new`, which compares two jobs", l.command("errors", "--new"), job * 3, false},
	} {
		read, err := readBy(ctx, q.command)
		if err != nil {
			return nil, err
		}
		bar := readBar(q.what, read, q.limit, fmt.Sprintf("of %d", whole/1e6))
		bar.TerminalOnly = !q.onPage
		bars = append(bars, bar)
	}
	return bars, nil
}

// tailLimit is how many bytes may be read for the newest records of a job.
const tailLimit = 8e6

func (l nightLog) firstPage(ctx context.Context) (Bar, error) {
	s, stop, err := servePage(ctx, l.logbraid, l.dir)
	if err != nil {
		return Bar{}, err
	}
	defer stop()
	_, read, err := s.page(ctx, "job="+l.middle.ID)
	return readBar("the page's first lines of the job", read, tailLimit, "200 lines"), err
}

// oneCompressedJob checks that only the files of the job are decompressed: no others are read.
func oneCompressedJob(ctx context.Context, b *Bench) (bars []Bar, err error) {
	l, err := zstdNights.open(ctx, b)
	if err != nil {
		return nil, err
	}
	whole, err1 := l.size("")
	own, err2 := l.size(l.middle.ID)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	for _, question := range jobQuestions {
		read, err := readBy(ctx, l.aboutJob(question))
		if err != nil {
			return nil, err
		}
		bars = append(bars, readBar("`"+question+" --job N`", read, own*3/2, fmt.Sprintf("its files have %.1f of %d", float64(own)/1e6, whole/1e6)))
	}
	return bars, nil
}

func readBar(what string, read, limit int64, detail string) Bar {
	return Bar{What: what + ": MB read", Got: float64(read) / 1e6, Limit: float64(limit) / 1e6, AtMost: true, Detail: detail}
}
