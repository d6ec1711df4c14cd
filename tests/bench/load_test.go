package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/bench/job"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestIncompleteOutputIsRejected: a run that did not do the whole job has no figure.
func TestIncompleteOutputIsRejected(t *testing.T) {
	load := Load{Workers: 2, Records: 3}
	var whole []string
	for i := range load.Records {
		for w := range load.Workers {
			whole = append(whole, `{"msg":"`+string(job.Message(nil, w, i))+`"}`)
		}
	}
	swapped := slices.Clone(whole)
	swapped[0], swapped[2] = swapped[2], swapped[0]
	for _, tt := range []struct {
		name  string
		lines []string
		want  string // "" is no error
	}{
		{"all there, a line of the system's own", append([]string{`{"msg":"starting"}`}, whole...), ""},
		{"last one missing", whole[:5], "worker 1 has no record from 2 of 3 on"},
		{"one missing in the middle", slices.Delete(slices.Clone(whole), 2, 3), "worker 0 has record 2 where 1 should be"},
		{"one twice", append(slices.Clone(whole), whole[5]), "worker 1 has record 2 where 3 should be"},
		{"out of order", swapped, "worker 0 has record 1 where 0 should be"},
		{"torn", append(slices.Clone(whole), `{"msg":"rec w1#`), "is torn"},
		{"of another load", append(slices.Clone(whole), `{"msg":"`+string(job.Message(nil, 2, 0))+`"}`), "is torn"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "app.jsonl")
			testutil.WriteFile(t, file, strings.Join(tt.lines, "\n")+"\n")
			err := checkComplete(file, load)
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("%v, want %q", err, tt.want)
			}
		})
	}
}

// TestTargetIsMetOnlyWithinLimit: a figure beyond its limit misses the target, for upper and lower limits.
func TestTargetIsMetOnlyWithinLimit(t *testing.T) {
	for _, tt := range []struct {
		result Result
		held   bool
	}{
		{Result{Got: 2.1, Limit: 2.2}, false},
		{Result{Got: 2.3, Limit: 2.2}, true},
		{Result{Got: 2.1, Limit: 2.2, AtMost: true}, true},
		{Result{Got: 2.3, Limit: 2.2, AtMost: true}, false},
	} {
		if tt.result.MeetsTarget() != tt.held {
			t.Errorf("%+v: held is %v", tt.result, tt.result.MeetsTarget())
		}
	}
}
