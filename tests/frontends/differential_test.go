//go:build unix

package frontends

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var markerPattern = regexp.MustCompile(`mark-[a-z]+`)

// An outcome is what one start of a program has left.
type outcome struct {
	dir, results, stdout, stderr string
	code                         int
}

// TestLinkedPublisherLogsSameRecordsAsWrapper runs each program alone, printed through "logbraid run", and linked.
func TestLinkedPublisherLogsSameRecordsAsWrapper(t *testing.T) {
	logbraid := harness.Program(t, "logbraid")
	wrapped := []string{logbraid, "run", "--quiet", "--handler", "json://logs/app.jsonl", "--", os.Args[0]}
	for name, p := range programs {
		t.Run(name, func(t *testing.T) {
			as := programEnv + "=" + name
			alone, printed := start(t, wrapped[len(wrapped)-1:], as), start(t, wrapped, as)
			command := wrapped
			if p.master {
				command = os.Args[:1]
			}
			linked := start(t, command, as, linkedEnv+"=1")
			for how, o := range map[string]outcome{"printed": printed, "linked": linked} {
				if o.code != alone.code || o.results != alone.results {
					t.Errorf("%s: exit code %d and file %q, alone %d and %q\n%s", how, o.code, o.results, alone.code, alone.results, o.stderr)
				}
			}
			if want, got := printed.records(t), linked.records(t); !slices.Equal(got, want) || len(want) == 0 {
				t.Errorf("records\nprinted %q\nlinked  %q", want, got)
			}
			want, got := printed.groups(t, logbraid), linked.groups(t, logbraid)
			if len(got) != p.groups || len(want) == 0 {
				t.Errorf("want %d groups\nprinted %v\nlinked  %v", p.groups, want, got)
			}
			for marks, printed := range want {
				if linked := got[marks]; linked.Count != printed.Count || linked.Level < min(printed.Level, record.Error) {
					t.Errorf("group of %s: printed %v, linked %v", marks, printed, linked)
				}
			}
			if name == "keeps its output" && (markersIn(linked.stdout) != markersIn(alone.stdout) || markersIn(linked.stderr) != markersIn(alone.stderr)) {
				t.Errorf("its output is\n%s%s", linked.stdout, linked.stderr)
			}
		})
	}
}

func start(t *testing.T, command []string, env ...string) outcome {
	var stdout, stderr strings.Builder
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.TempDir(), &stdout, &stderr
	results := filepath.Join(cmd.Dir, "results.csv")
	cmd.Env = slices.Concat(os.Environ(), env, []string{"RESULTS=" + results})
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return outcome{cmd.Dir, testutil.ReadFile(t, results), stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

// markersIn returns the markers in text, each once and sorted.
func markersIn(text string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(markerPattern.FindAllString(text, -1)))), " ")
}

// records returns the markers of each record that has any, sorted.
func (o outcome) records(t *testing.T) (all []string) {
	for line := range strings.Lines(testutil.ReadFile(t, filepath.Join(o.dir, "logs", "app.jsonl"))) {
		if m := markersIn(line); m != "" {
			all = append(all, m)
		}
	}
	slices.Sort(all)
	return all
}

type group struct {
	Level record.Level
	Count int
}

// groups returns what "logbraid errors" shows, by the markers of each group.
func (o outcome) groups(t *testing.T, logbraid string) map[string]group {
	out, err := exec.Command(logbraid, "errors", "--json", "--dir", filepath.Join(o.dir, "logs")).Output()
	var answer []json.RawMessage
	if err := cmp.Or(json.Unmarshal(out, &answer), err); len(answer) == 0 {
		t.Fatalf("no groups: %v\n%s", err, out)
	}
	groups := map[string]group{}
	for _, text := range answer {
		var g group
		var says struct{ Title, Text string }
		testutil.Must(t, cmp.Or(json.Unmarshal(text, &g), json.Unmarshal(text, &says)))
		groups[markerPattern.FindString(says.Title+" "+says.Text)] = g
	}
	maps.DeleteFunc(groups, func(marks string, _ group) bool { return marks == "" }) // the exit of the program
	return groups
}
