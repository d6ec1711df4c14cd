package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// otherScripts measures text that is not ASCII: slog workers that write it, and a search for a word that it lacks.
func otherScripts(ctx context.Context, b *Bench) (results []Result, err error) {
	dir := filepath.Join(b.Dir, "scripts")
	defer os.RemoveAll(dir)
	for _, s := range []struct{ name, word string }{{"Russian", "отказано"}, {"Chinese", "错误"}} {
		script := job.ScriptVariable + "=" + s.name
		t, err := b.withLoadDivisor(4).Run(ctx, []Contestant{
			{Name: "logbraid-" + s.name, Run: logbraid(setup{Env: []string{withSlog, script}})},
			{Name: "append-" + s.name, Run: runAppend(withSlog, script)},
		})
		if err != nil {
			return nil, err
		}
		writing := Pair{"one shared file", t.Rows[0].CPU, t.Rows[1].CPU, "s"}
		results = append(results, compareCosts(s.name+" records with slog: CPU time per million", writing, 1))

		log, templates := filepath.Join(dir, s.name), job.OtherScripts[s.name]
		program, err := b.logLines(ctx, log, 1_000_000, func(w io.Writer, i int) { fmt.Fprintln(w, templates[i%len(templates)], i) })
		if err != nil {
			return nil, err
		}
		c, err := b.runInterleaved(ctx, log, []string{program, "logs", "--filter", s.word}, []string{program, "logs", "--filter", "refused"})
		if err != nil {
			return nil, err
		}
		results = append(results, compareCosts("`--filter` with a "+s.name+" word: CPU time", c[0].cpuPair("an English word", &c[1]), 1.5))
	}
	return results, nil
}

// logLines makes a log in dir/logs of what print writes for each number below n. It returns the program that has logged it.
func (b *Bench) logLines(ctx context.Context, dir string, n int, print func(w io.Writer, i int)) (program string, err error) {
	program, err = b.command(ctx, "logbraid")
	if err := errors.Join(err, os.MkdirAll(dir, 0o750)); err != nil {
		return "", err
	}
	f, err := os.Create(filepath.Join(dir, "lines"))
	if err != nil {
		return "", err
	}
	out := bufio.NewWriter(f)
	for i := range n {
		print(out, i)
	}
	if err := errors.Join(out.Flush(), f.Close()); err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, program, "run", "--quiet", "--", "cat", "lines")
	cmd.Dir = dir
	return program, cmd.Run()
}
