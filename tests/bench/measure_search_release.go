package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// answersAgainstRelease runs searches and group-bys in turns with the release. Both must print the same.
func answersAgainstRelease(ctx context.Context, b *Bench) (results []Result, err error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	s := searchBench{Bench: b, dir: filepath.Join(b.Dir, "answers")}
	defer os.RemoveAll(s.dir)
	if err := demoLog(ctx, s.dir, *searchSize); err != nil {
		return nil, err
	}
	if err := new(cost).run(ctx, s.dir, []string{"wc", "-l", "app.jsonl"}); err != nil { // into the cache
		return nil, err
	}
	var questions [][]string
	for _, q := range slices.Concat(searchesWithTarget[:2], otherSearches) {
		questions = append(questions, append([]string{"logs", "--json"}, q.ours...))
	}
	questions = append(questions,
		[]string{"logs", "--json", "--where", "trial=17"}, // which a small log has too
		[]string{"query", "count", "--where", "market!=copper"},
		[]string{"query", "count", "--filter", "market!=copper gain<=0"},
		[]string{"query", "count", "sum(gain)", "--by", "trial"},
		[]string{"query", "count", "--by", "worker,level"},
		[]string{"query", "share(gain>0)", "--by", "market"},
	)
	for _, args := range questions {
		in := []string{"--dir", "."}
		c, err := s.runAndCompare(ctx, slices.Concat(programs[:1], args, in), slices.Concat(programs[1:], args, in))
		if err != nil {
			return nil, err
		}
		results = append(results, compareCosts("`"+strings.Join(args, " ")+"`: CPU time", c[0].cpuPair(theRelease, &c[1]), 1.05))
	}
	return results, nil
}
