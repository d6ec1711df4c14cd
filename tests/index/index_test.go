//go:build unix

// Package index checks that the index of a log directory is only a cache. Real jobs write a directory through a random
// history, and each answer is compared with a scan that shares no code with the readers.
//
//	TEST_FULL=1 go test ./tests/index -seed 7 -histories 20
//
// tests/compat runs it with -release.
package index

import (
	"flag"
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

var (
	seed      = flag.Uint64("seed", long.Seed(), "of the first history; it decides the events, but not their timing")
	histories = flag.Uint64("histories", long.Or[uint64](3, 100), "how many directories are written; the first three have each kind of log")
	release   = flag.String("release", "", "absolute path of an older logbraid, which writes some of the jobs and must give the same answers")
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

func TestSampledIndexedQueriesMatchFullScan(t *testing.T) {
	long.Costly(t)
	h := newHistory(t, *seed)
	h.brief = true
	h.play()
}

func TestIndexedQueriesMatchFullScan(t *testing.T) {
	long.Full(t)
	for s := *seed; s < *seed+*histories; s++ {
		t.Run(fmt.Sprint("seed ", s), func(t *testing.T) { newHistory(t, s).play() })
	}
}

// play has every event happen once, in a random order. The questions after one event build the index that the next outdates.
func (h *history) play() {
	h.olderRelease()
	h.check()
	for _, i := range h.random.Perm(len(events)) {
		h.t.Log(events[i].name)
		events[i].happen(h)
		h.check()
	}
}
