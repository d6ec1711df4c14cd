package parse

import (
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestWrappedLineFallsBackToOuterLevel(t *testing.T) {
	for line, want := range map[string]record.Level{
		`{"level":"error","log":"payment failed","stream":"stdout"}`:           record.Error,
		`{"level":"error","log":"10:00:00 payment failed","stream":"stdout"}`:  record.Error,
		`{"level":"info","log":"ERROR payment failed","stream":"stdout"}`:      record.Error,
		`{"severity":"ERROR","log":"INFO payment received","stream":"stderr"}`: record.Info,
	} {
		for way, r := range parseEachWay(t, line) {
			if r.Level != want {
				t.Errorf("%s as %s: got %v, want %v", line, way, r.Level, want)
			}
		}
	}
}
