package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
)

var doLine = regexp.MustCompile(`(?m)^BenchmarkDo/(Do|WithFields)(?:-\d+)?\s+\d+\s+([\d.]+) ns/op`)

// taskCost takes the figures of pkg/publisher's BenchmarkDo.
func taskCost(ctx context.Context, b *Bench) ([]Result, error) {
	text, err := goOutput(ctx, "../../pkg/publisher", "test", "-run", "^$", "-bench", "^BenchmarkDo$", "-benchtime", "200ms", "-count", strconv.Itoa(b.Rounds))
	if err != nil {
		return nil, err
	}
	micros := map[string][]float64{}
	for _, m := range doLine.FindAllStringSubmatch(text, -1) {
		ns, _ := strconv.ParseFloat(m[2], 64)
		micros[m[1]] = append(micros[m[1]], ns/1e3)
	}
	if len(micros) != 2 {
		return nil, fmt.Errorf("BenchmarkDo printed %d of 2 figures:\n%s", len(micros), text)
	}
	return []Result{{What: "`publisher.Do` with two fields, µs", Got: median(micros["Do"]), Limit: 3, AtMost: true,
		Detail: fmt.Sprintf("`WithFields` alone: %.2f", median(micros["WithFields"]))}}, nil
}
