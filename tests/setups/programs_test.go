//go:build integration && unix

package setups

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// choices are what testdata/program.py can do. A value that is listed twice is drawn more often.
var choices = map[string][]string{
	"handlers": {"", "console", "file", "pager", "tqdm", "console file", "file console", "console pager", "tqdm file", "file pager"},
	"apart":    {"", "", "console", "file", "shared"}, // the handlers of a logger that does not propagate
	"root":     {"", "", "NOTSET", "DEBUG", "INFO", "ERROR"},
	"first":    {"NOTSET", "NOTSET", "INFO", "WARNING"},                          // the level of the first handler
	"filter":   {"", "mask first", "mask last", "field", "mask all", "drop all"}, // "all" is a loop over root.handlers
	"when":     {"before", "before", "before", "addHandler after", "basicConfig after", "if empty", "if empty, as advised"},
	"place":    {"top", "main", "split"}, // split: the configuration at the top level, and setup_logging in main
	"flask":    {"", "", "", "yes"},
	"calls":    {"named", "named", "root"}, // logging.info calls basicConfig if the root logger has no handler
	"again":    {"", "yes"},                // a second setup_logging
	"form":     {"dir", "dir", "", "", "", "handlers", "dir handlers"},
	"level":    {"", "", "", "INFO"},
	"wrapped":  {"", "yes"},
	"child":    {"", "", "fork", "spawn"},
}

var choiceNames = slices.Sorted(maps.Keys(choices))

// A program has a value for each of the choices.
type program map[string]string

// A pair is two choices with their values.
type pair [4]string

func (p program) pairs() (all []pair) {
	for i, a := range choiceNames {
		for _, b := range choiceNames[:i] {
			all = append(all, pair{a, p[a], b, p[b]})
		}
	}
	return all
}

func allPairs() map[pair]bool {
	all := map[pair]bool{}
	for i, a := range choiceNames {
		for _, b := range choiceNames[:i] {
			for _, x := range choices[a] {
				for _, y := range choices[b] {
					all[pair{a, x, b, y}] = true
				}
			}
		}
	}
	return all
}

// generate returns programs that together have every pair. Each is the best of some draws at adding new pairs.
func generate(seed uint64) (programs []program) {
	random := rand.New(rand.NewPCG(seed, 0))
	for left := allPairs(); len(left) > 0; {
		var best program
		var added []pair
		for range 20 {
			drawn := program{}
			for _, name := range choiceNames {
				drawn[name] = testutil.OneOf(random, choices[name]...)
			}
			pairs := slices.DeleteFunc(drawn.pairs(), func(p pair) bool { return !left[p] })
			if len(pairs) > len(added) {
				best, added = drawn, pairs
			}
		}
		for _, p := range added {
			delete(left, p)
		}
		if best != nil {
			programs = append(programs, best)
		}
	}
	return programs
}

// sample returns the programs of this tier.
func sample(t *testing.T) []program {
	t.Logf("TEST_SEED=%d", long.Seed())
	programs := generate(long.Seed())
	if long.Thorough() {
		return programs[:long.Or(24, len(programs))]
	}
	return programs[:8]
}
