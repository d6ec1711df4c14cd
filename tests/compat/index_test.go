//go:build unix

package compat

import "testing"

// A release and today's code write one directory in turns, and give the same answers about its jobs.
func TestIndexAgreesWithRelease(t *testing.T) {
	eachRelease(t, "0.5.0", func(t *testing.T, old tree) {
		shell(t, "../index", `go test -vet=off -count=1 -run FullScan . -histories 2 -release "$1" >&2`, old.command("logbraid"))
	})
}
