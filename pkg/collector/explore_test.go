package collector

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// TestModelExhaustive visits every state that is reachable within small limits, and runs each one to completion.
func TestModelExhaustive(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, l := range []limits{
		{batch: 2, window: 1, net: 2, faults: faults{crashes: 2}},
		{batch: 2, window: 2, net: 2, faults: faults{crashes: 1}},
		{batch: 2, window: 1, net: 2, faults: faults{crashes: 1, damages: 1}},
		{batch: 1, window: 2, net: 1, faults: faults{crashes: 1, damages: 2}},
		{batch: 2, window: 2, net: 1, faults: faults{powerCuts: 1}},
		{batch: 2, window: 1, net: 2, faults: faults{powerCuts: 1, damages: 1}},
		{batch: 2, window: 1, net: 2, faults: faults{rebuilds: 1}},
		{batch: 2, window: 1, net: 1, faults: faults{rebuilds: 1, damages: 1, powerCuts: 1}},
	} {
		l.records = *modelRecords
		t.Run(fmt.Sprintf("%+v", l), func(t *testing.T) {
			t.Parallel()
			explore(t, l)
		})
	}
}

func explore(t *testing.T, l limits) {
	type node struct {
		m    *model
		from *node
		by   step
	}
	trace := func(n *node) string {
		var names []string
		for ; n.from != nil; n = n.from {
			names = append(names, n.by.String())
		}
		slices.Reverse(names)
		return strings.Join(names, ", ")
	}
	start := &node{m: newModel(l)}
	seen := map[string]bool{start.m.key(): true}
	queue := []*node{start}
	for len(queue) > 0 {
		n := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		if err := n.m.clone().finish(); err != nil {
			t.Fatalf("after %s: %v", trace(n), err)
		}
		for _, s := range n.m.steps() {
			next := &node{m: n.m.clone(), from: n, by: s}
			if err := s.do(next.m, s.index); err != nil {
				t.Fatalf("after %s: %v", trace(next), err)
			}
			if key := next.m.key(); !seen[key] {
				seen[key] = true
				queue = append(queue, next)
			}
		}
	}
	t.Logf("%d states", len(seen))
}

// TestModelRandom runs random sequences with wider limits.
func TestModelRandom(t *testing.T) {
	t.Parallel()
	limited := limits{
		records: 12, batch: 4, window: 2, net: 6,
		faults: faults{crashes: 4, damages: 2, powerCuts: 1, rebuilds: 1},
	}
	for i := range uint64(*modelSequences) {
		r := rand.New(rand.NewPCG(*modelSeed, i))
		l := limited
		if i%2 == 0 { // half of them without the faults that may lose records
			l.powerCuts, l.rebuilds = 0, 0
		}
		m := newModel(l)
		var taken []step
		var err error
		for range 10 + r.IntN(60) {
			steps := m.steps()
			if len(steps) == 0 {
				break
			}
			s := steps[r.IntN(len(steps))]
			if s.name == "close" && r.IntN(10) > 0 {
				continue
			}
			taken = append(taken, s)
			if err = s.do(m, s.index); err != nil {
				break
			}
		}
		if err == nil {
			err = m.finish()
		}
		if err != nil {
			t.Fatalf("seed %d, sequence %d: after %v: %v", *modelSeed, i, taken, err)
		}
	}
}
