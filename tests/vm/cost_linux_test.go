//go:build integration

package vm

import (
	"encoding/json"
	"os/exec"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// BenchmarkNFS compares a burst on NFS with that of a release. Times in an emulator mean little, so the two take turns, and
// each figure is the median of the rounds' ratios: this tree's value to the release's.
//
// The commit below is 0.10.0, which syncs neither each commit nor each growth of a buffer. Client and server share one
// emulated CPU, without network latency. A real client encodes much faster, so the syncs would weigh more there.
//
//	TEST_VM_RELEASE=87eb851 .ci/vm -v -run '^$' -bench NFS -benchtime 5x
func BenchmarkNFS(b *testing.B) {
	if _, err := exec.LookPath("burst-release"); err != nil {
		b.Skip("needs .ci/vm with TEST_VM_RELEASE")
	}
	for _, mount := range mounts {
		b.Run(mount, func(b *testing.B) {
			ratios := map[string][]float64{}
			for b.Loop() {
				release := measureBurst(b, mount, "burst-release")
				for name, value := range measureBurst(b, mount, "burst") {
					ratios[name] = append(ratios[name], value/release[name])
				}
			}
			for name, rounds := range ratios {
				slices.Sort(rounds)
				b.Logf("%s: %.2f", name, rounds)
				b.ReportMetric(rounds[len(rounds)/2], name+"-ratio")
			}
		})
	}
}

func measureBurst(b *testing.B, mount, program string) (figures map[string]float64) {
	output := newHome(b, mount).run(node1, program)
	testutil.Must(b, json.Unmarshal([]byte(output), &figures))
	return figures
}
