package parse

import (
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestOnlySignalNamesAreFatal(t *testing.T) {
	for line, want := range map[string]bool{
		"SIGSEGV: segmentation violation": true,
		"SIGABRT: abort":                  true,
		"SIGUSR1: user-defined signal 1":  true,
		"SIGABRT(6): abort":               true,
		"SIGMA(6): 0.3":                   false,
		"SIGNAL: buy copper":              false,
		"SIGMA: 0.3":                      false,
		"SIGNUP: user 7":                  false,
	} {
		for way, r := range parseEachWay(t, line) {
			if got := r.Level == record.Fatal; got != want {
				t.Errorf("%q as %s: got level %v, want fatal=%v", line, way, r.Level, want)
			}
		}
	}
}
