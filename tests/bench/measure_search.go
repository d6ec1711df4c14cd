package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

var searchSize = flag.Int("search-mb", 500, "size of the log for the measure search, in MB")

// A searchCase is one search, as each system spells it.
type searchCase struct {
	what    string
	ours    []string
	pattern []string // of grep and ripgrep
	logsQL  string   // of VictoriaLogs; "": it is not asked
}

// searchesWithTarget are the searches that have a target.
var searchesWithTarget = []searchCase{
	{"a word", []string{"--grep", "refused"}, []string{"-F", "refused"}, "cause:refused"},
	{"a number", []string{"--grep", rarePrice[3:]}, []string{"-F", rarePrice[3:]}, "price:" + rarePrice[3:]},
	{"a field's value", []string{"--where", "trial=1717"}, []string{"-F", `"trial":1717,`}, "trial:=1717"},
}

const anyAddress = `([0-9]+\.){3}[0-9]+`

var otherSearches = []searchCase{
	{what: "`--level warn`", ours: []string{"--level", "warn"}, pattern: []string{"-F", `"level":"warn"`}},
	{what: "two words in any case", ours: []string{"--filter", "TIMEOUT or refused"}, pattern: []string{"-i", "-e", "TIMEOUT", "-e", "refused"}},
	{what: "a regular expression without a word", ours: []string{"--grep", anyAddress}, pattern: []string{anyAddress}},
}

// search compares "logbraid logs" with grep, ripgrep and VictoriaLogs on a log in the page cache. All must find the same records.
func search(ctx context.Context, b *Bench) (results []Result, err error) {
	s := searchBench{Bench: b, dir: filepath.Join(b.Dir, "search")}
	defer os.RemoveAll(s.dir)
	if s.logbraid, err = b.command(ctx, "logbraid"); err != nil {
		return nil, err
	}
	if err := demoLog(ctx, s.dir, *searchSize); err != nil {
		return nil, err
	}
	if err := new(cost).run(ctx, s.dir, []string{"wc", "-l", "app.jsonl"}); err != nil { // into the cache
		return nil, err
	}
	for _, measure := range []func(context.Context) ([]Result, error){s.compareGrep, s.compareVictoriaLogs, s.measureTail} {
		more, err := measure(ctx)
		if err != nil {
			return nil, err
		}
		results = append(results, more...)
	}
	return results, nil
}

type searchBench struct {
	*Bench
	dir, logbraid string
}

func (s searchBench) logs(args ...string) []string {
	return append([]string{s.logbraid, "logs", "--dir", ".", "--json"}, args...)
}

// runAndCompare runs commands in turns, which must print the same.
func (s searchBench) runAndCompare(ctx context.Context, commands ...[]string) ([]cost, error) {
	costs, err := s.runInterleaved(ctx, s.dir, commands...)
	for i, c := range costs {
		if len(c.output) == 0 || !bytes.Equal(c.output, costs[0].output) {
			return nil, fmt.Errorf("%v found %d bytes, %v %d", commands[0], len(costs[0].output), commands[i], len(c.output))
		}
	}
	return costs, err
}

func (s searchBench) compareGrep(ctx context.Context) (results []Result, err error) {
	if _, err := exec.LookPath("rg"); err != nil {
		fmt.Fprintln(s.Progress, "skipped: needs ripgrep")
		return nil, nil
	}
	ripgrep := func(q searchCase) []string {
		return slices.Concat([]string{"rg", "--no-mmap"}, q.pattern, []string{"app.jsonl"}) // faster than with a mapping
	}
	var memory float64
	for _, q := range searchesWithTarget {
		c, err := s.runAndCompare(ctx, s.logs(q.ours...), slices.Concat([]string{"grep"}, q.pattern, []string{"app.jsonl"}), ripgrep(q))
		if err != nil {
			return nil, err
		}
		memory = max(memory, c[0].memory)
		results = append(results, compareCosts(q.what+": CPU time", c[0].cpuPair("grep", &c[1]), 0.8),
			compareCosts(q.what+": CPU time", c[0].cpuPair("ripgrep", &c[2]), 1.7), compareCosts(q.what+": wall time", c[0].wallPair("ripgrep", &c[2]), 1).terminalOnly())
	}
	for _, q := range otherSearches {
		c, err := s.runAndCompare(ctx, s.logs(q.ours...), ripgrep(q))
		if err != nil {
			return nil, err
		}
		results = append(results, compareCosts(q.what+": wall time", c[0].wallPair("ripgrep", &c[1]), noLimit))
	}
	c, err := s.runInterleaved(ctx, s.dir, s.logs("--where", "user=bob"), s.logs(searchesWithTarget[2].ours...))
	if err != nil {
		return nil, err
	}
	return append(results, compareCosts("a field that no record has, with the note that says so: CPU time", c[0].cpuPair("a field's value", &c[1]), noLimit).terminalOnly(),
		Result{What: "memory of a search, MB", Got: memory, Limit: 100, AtMost: true, Detail: "largest resident size"}), nil
}

// measureTail measures what does not read the whole log.
func (s searchBench) measureTail(ctx context.Context) ([]Result, error) {
	last, err := s.runAndCompare(ctx, s.logs("--tail", "1000"), []string{"tail", "-n", "1000", "app.jsonl"})
	if err != nil {
		return nil, err
	}
	stamp := string(bytes.Split(last[1].output, []byte(`"`))[3])
	since, err := s.runInterleaved(ctx, s.dir, s.logs("--since", stamp))
	if err != nil {
		return nil, err
	}
	return []Result{compareCosts("`--tail 1000`: wall time", last[0].wallPair("tail", &last[1]), noLimit),
		compareCosts("the same records by `--since`: wall time", since[0].wallPair("tail", &last[1]), noLimit).terminalOnly()}, nil
}
