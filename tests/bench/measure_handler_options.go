package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
)

var optionFigure = regexp.MustCompile(`([\d.]+) (\w+)-ns/record`)

// handlerOptionCosts takes the figures of pkg/collector's BenchmarkHandlerOptions: the writer's CPU time for each
// record of one text file. Records have 250 bytes, all pass the filter, and there is no fsync.
func handlerOptionCosts(ctx context.Context, b *Bench) (results []Result, err error) {
	text, err := goOutput(ctx, "../../pkg/collector", "test", "-run", "^$", "-bench", "^BenchmarkHandlerOptions$",
		"-benchtime", "101x", "-count", strconv.Itoa(b.Rounds))
	if err != nil {
		return nil, err
	}
	nanos := map[string][]float64{}
	for _, m := range optionFigure.FindAllStringSubmatch(text, -1) {
		ns, _ := strconv.ParseFloat(m[1], 64)
		nanos[m[2]] = append(nanos[m[2]], ns)
	}
	for _, option := range []struct {
		name, what string
		limit      float64
	}{
		{"tz", "`tz=`", 1.25},
		{"layout", "`layout=` with seven placeholders", 2},
		{"filter", "`filter=` on one field", 2.2},
	} {
		if len(nanos[option.name]) == 0 || len(nanos["plain"]) == 0 {
			return nil, fmt.Errorf("BenchmarkHandlerOptions did not compare %s with plain text:\n%s", option.name, text)
		}
		costs := Pair{"plain text", median(nanos[option.name]), median(nanos["plain"]), "ns"}
		results = append(results, compareCosts(option.what, costs, option.limit))
	}
	return results, nil
}
