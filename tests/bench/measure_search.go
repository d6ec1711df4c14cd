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

// A question is one search, as each system spells it.
type question struct {
	what    string
	ours    []string
	pattern []string // of grep and ripgrep
	logsQL  string   // of VictoriaLogs; "": it is not asked
}

// targeted are the questions that are held to a target.
var targeted = []question{
	{"a word", []string{"--grep", "refused"}, []string{"-F", "refused"}, "cause:refused"},
	{"a number", []string{"--grep", rarePrice[3:]}, []string{"-F", rarePrice[3:]}, "price:" + rarePrice[3:]},
	{"a field's value", []string{"--where", "trial=1717"}, []string{"-F", `"trial":1717,`}, "trial:=1717"},
}

const anyAddress = `([0-9]+\.){3}[0-9]+`

var further = []question{
	{what: "`--level warn`", ours: []string{"--level", "warn"}, pattern: []string{"-F", `"level":"warn"`}},
	{what: "two words in any case", ours: []string{"--filter", "TIMEOUT or refused"}, pattern: []string{"-i", "-e", "TIMEOUT", "-e", "refused"}},
	{what: "a regular expression without a word", ours: []string{"--grep", anyAddress}, pattern: []string{anyAddress}},
}

// search compares "logbraid logs" with grep, ripgrep and VictoriaLogs on a log in the page cache. All must find the same records.
func search(ctx context.Context, b *Bench) (bars []Bar, err error) {
	s := searching{Bench: b, dir: filepath.Join(b.Dir, "search")}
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
	for _, part := range []func(context.Context) ([]Bar, error){s.besideGrep, s.besideVictoriaLogs, s.fromTheEnd} {
		more, err := part(ctx)
		if err != nil {
			return nil, err
		}
		bars = append(bars, more...)
	}
	return bars, nil
}

type searching struct {
	*Bench
	dir, logbraid string
}

func (s searching) logs(args ...string) []string {
	return append([]string{s.logbraid, "logs", "--dir", ".", "--json"}, args...)
}

// same runs commands in turns, which must print the same.
func (s searching) same(ctx context.Context, commands ...[]string) ([]cost, error) {
	costs, err := s.inTurns(ctx, s.dir, commands...)
	for i, c := range costs {
		if len(c.output) == 0 || !bytes.Equal(c.output, costs[0].output) {
			return nil, fmt.Errorf("%v found %d bytes, %v %d", commands[0], len(costs[0].output), commands[i], len(c.output))
		}
	}
	return costs, err
}

func (s searching) besideGrep(ctx context.Context) (bars []Bar, err error) {
	if _, err := exec.LookPath("rg"); err != nil {
		fmt.Fprintln(s.Progress, "skipped: needs ripgrep")
		return nil, nil
	}
	ripgrep := func(q question) []string {
		return slices.Concat([]string{"rg", "--no-mmap"}, q.pattern, []string{"app.jsonl"}) // faster than with a mapping
	}
	var memory float64
	for _, q := range targeted {
		c, err := s.same(ctx, s.logs(q.ours...), slices.Concat([]string{"grep"}, q.pattern, []string{"app.jsonl"}), ripgrep(q))
		if err != nil {
			return nil, err
		}
		memory = max(memory, c[0].memory)
		bars = append(bars, versus(q.what+": CPU time", c[0].cpuBeside("grep", &c[1]), 0.8),
			versus(q.what+": CPU time", c[0].cpuBeside("ripgrep", &c[2]), 1.7), versus(q.what+": wall time", c[0].wallBeside("ripgrep", &c[2]), 1).offPage())
	}
	for _, q := range further {
		c, err := s.same(ctx, s.logs(q.ours...), ripgrep(q))
		if err != nil {
			return nil, err
		}
		bars = append(bars, versus(q.what+": wall time", c[0].wallBeside("ripgrep", &c[1]), noLimit))
	}
	c, err := s.inTurns(ctx, s.dir, s.logs("--where", "user=bob"), s.logs(targeted[2].ours...))
	if err != nil {
		return nil, err
	}
	return append(bars, versus("a field that no record has, with the note that says so: CPU time", c[0].cpuBeside("a field's value", &c[1]), noLimit).offPage(),
		Bar{What: "memory of a search, MB", Got: memory, Limit: 100, AtMost: true, Detail: "largest resident size"}), nil
}

// fromTheEnd measures what does not read the whole log.
func (s searching) fromTheEnd(ctx context.Context) ([]Bar, error) {
	last, err := s.same(ctx, s.logs("--tail", "1000"), []string{"tail", "-n", "1000", "app.jsonl"})
	if err != nil {
		return nil, err
	}
	stamp := string(bytes.Split(last[1].output, []byte(`"`))[3])
	since, err := s.inTurns(ctx, s.dir, s.logs("--since", stamp))
	if err != nil {
		return nil, err
	}
	return []Bar{versus("`--tail 1000`: wall time", last[0].wallBeside("tail", &last[1]), noLimit),
		versus("the same records by `--since`: wall time", since[0].wallBeside("tail", &last[1]), noLimit).offPage()}, nil
}
