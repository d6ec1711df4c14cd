package verify

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func rowsOf(r *Report) []RunReport { return slices.Collect(r.Runs.All()) }

func nthRun(n int) record.Identity {
	return record.Identity{App: "etl", Worker: fmt.Sprint("job-", n), Run: fmt.Sprintf("R%09d", n)}
}

// The model is a runState for every run.
func TestRunTableAgreesWithModel(t *testing.T) {
	const runs, files = 3000, 4
	random := rand.New(rand.NewPCG(1, 2))
	table := newRunTable()
	model := make([]runState, runs)
	seqs := make([]uint64, runs)
	for n := range runs {
		id := nthRun(n)
		table.numberOf(id)
		model[n].RunReport = RunReport{App: id.App, Worker: id.Worker, Run: id.Run}
		seqs[n] = []uint64{0, 0, 7, math.MaxUint32 - 3}[n%4]
	}
	for i := range 10 * runs {
		file := i * files / (10 * runs)
		n := random.IntN(runs)
		seqs[n]++
		if random.IntN(20) == 0 {
			seqs[n] = max(4, seqs[n]+random.Uint64N(7)) - 3
		}
		if got, want := table.addLine(table.numberOf(nthRun(n)), file, seqs[n]), model[n].add(file, seqs[n]); got != want {
			t.Fatalf("line %d: got %d new segments, want %d", i, got, want)
		}
		if i == 5*runs {
			want := 0
			for n := range model {
				want += model[n].shrink()
			}
			if got := table.shrink(); got != want {
				t.Errorf("got %d spans after shrinking, want %d", got, want)
			}
		}
	}
	var received ScannedRuns
	testutil.Must(t, ScannedRuns{table: table}.EachBatch(received.UnmarshalJSON))
	sources := make([]source, files)
	for n := range runs {
		want := model[n].report(Options{}, sources)
		for name, table := range map[string]*runTable{"read": table, "received": received.table} {
			state := table.state(table.numberOf(nthRun(n)))
			if got := state.report(Options{}, sources); !reflect.DeepEqual(got, want) {
				t.Fatalf("%s:\n got %+v\nwant %+v", name, got, want)
			}
		}
	}
}

func TestGaplessRunsTakeLittleMemory(t *testing.T) {
	const runs = 50_000
	liveHeap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	var text strings.Builder
	for n := range runs {
		text.WriteString(line(nthRun(n), 1, nil))
	}
	before := liveHeap()
	r := verify(t, Options{}, text.String(), line(nthRun(7), 1, nil))
	if perRun := (liveHeap() - before) / runs; perRun > 120 {
		t.Errorf("a run takes %d bytes, want at most 120", perRun)
	}
	runtime.KeepAlive(text.String())
	found := slices.Collect(r.Runs.withFindings())
	if r.Runs.Len() != runs || len(found) != 1 || found[0].Duplicates != 1 {
		t.Errorf("got %d runs and the findings %+v; want %d and the duplicate in the later file", r.Runs.Len(), found, runs)
	}
}
