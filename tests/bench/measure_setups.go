package main

import "context"

// librarySetups are those of worker/setups.go, each with the most that a small record may cost, as a multiple of a shared file.
var librarySetups = []struct {
	name, about string
	limit       float64
}{
	{"logrus-wrapper", "logrus, a wrapper around `JSONFormatter`", 1.25},
	{"logrus-no-check", "logrus, that wrapper called once, without logbraid's check", noLimit},
	{"logrus-opt-out", "logrus, that wrapper with `LogbraidMasks` returning false", noLimit},
	{"logrus-layout", "logrus, its own text layout", 1.25},
	{"logrus-hooks", "logrus, a hook and `ReportCaller`", noLimit},
	{"slog", "slog, `ReplaceAttr`, a group and the caller", noLimit},
	{"zap", "zap with the caller, through `Writer`", noLimit},
	{"zerolog", "zerolog, through `Writer`", noLimit},
}

// setupCosts compares the CPU time of all processes with that of the same workers on one shared file.
func setupCosts(ctx context.Context, b *Bench) (results []Result, err error) {
	for _, size := range []struct {
		name, setting string
		loadDivisor   int
	}{{"small", "BENCH_LARGE=", 8}, {"large", "BENCH_LARGE=1", 40}} {
		var all []Contestant
		for _, s := range librarySetups {
			env := []string{"BENCH_SETUP=" + s.name, size.setting}
			all = append(all,
				Contestant{Name: s.name + "-" + size.name, Run: logbraid(setup{Env: env})},
				Contestant{Name: s.name + "-" + size.name + "-append", Run: runAppend(env...)})
		}
		t, err := b.withLoadDivisor(size.loadDivisor).Run(ctx, all)
		if err != nil {
			return nil, err
		}
		for i, s := range librarySetups {
			if size.name == "large" {
				s.limit = noLimit
			}
			costs := Pair{"one shared file", t.Rows[2*i].CPU, t.Rows[2*i+1].CPU, "µs"}
			results = append(results, compareCosts(s.about+": "+size.name, costs, s.limit))
		}
	}
	return results, nil
}
