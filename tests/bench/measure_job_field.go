package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
)

// jobField compares queries by logbraid_job with the same by a stored field that has as many values.
func jobField(ctx context.Context, b *Bench) ([]Result, error) {
	l, err := plainLog.open(ctx, b)
	if err != nil {
		return nil, err
	}
	c, err := b.runInterleaved(ctx, "", l.command("query", "max(loss)", "--by", "logbraid_job"), l.command("query", "max(loss)", "--by", "run"))
	if err != nil {
		return nil, err
	}
	if !bytes.Contains(c[0].output, []byte(l.middle.ID)) {
		return nil, fmt.Errorf("job %s is not in\n%s", l.middle.ID, c[0].output)
	}
	return []Result{compareCosts("`query 'max(loss)' --by logbraid_job`: CPU time", c[0].cpuPair("`--by run`", &c[1]), noLimit)}, nil
}

// allJobsAgainstRelease shows what the index and logbraid_job cost questions that need neither.
func allJobsAgainstRelease(ctx context.Context, b *Bench) (results []Result, err error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	l, err := plainLog.open(ctx, b)
	if err != nil {
		return nil, err
	}
	s := searchBench{Bench: b, dir: l.dir}
	for _, question := range []string{"query count", "query max(loss) --by trial", "logs --json --level error", "logs --json --grep 0149999"} {
		args := strings.Fields(question + " --dir .")
		c, err := s.runAndCompare(ctx, slices.Concat(programs[:1], args), slices.Concat(programs[1:], args))
		if err != nil {
			return nil, err
		}
		results = append(results, compareCosts("`"+question+"`: CPU time", c[0].cpuPair(theRelease, &c[1]), 1.05))
	}
	return results, nil
}
