//go:build integration && unix

package programs

import (
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// TestPythonExtensionPoints compares the module with plain logging, for each way in which a program extends that.
// The points are functions in testdata/python/extension_points.py.
func TestPythonExtensionPoints(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	points := []string{
		"logger_class", "manager_class", "record_factory", "record_class", "adapter",
		"logger_filter", "level_name", "formatter", "exiting_handler", "cancelled_handler",
	}
	sample := []string{
		"logger_class/spawn/root", "record_factory/forkserver/handlers", "adapter/fork/handlers", "exiting_handler/fork/root",
	}
	for _, point := range points {
		for _, method := range []string{"fork", "spawn", "forkserver"} {
			for _, place := range []string{"root", "handlers"} {
				cell := point + "/" + method + "/" + place
				t.Run(cell, func(t *testing.T) {
					if !slices.Contains(sample, cell) {
						long.Full(t)
					}
					j := newScript(t)
					output := func(library string) string {
						p := j.program(j.python("sys"), j.source("testdata/python/extension_points.py"), point, method, place, library)
						p.WaitOK()
						return p.Stdout()
					}
					j.equal("output", output("logbraid"), output("plain"))
				})
			}
		}
	}
}
