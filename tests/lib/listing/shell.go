package listing

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// File returns the file name in a comment at the top of the block, such as "# orders.py", or "" if there is none.
func (l Listing) File() string {
	if m := regexp.MustCompile(`^(?:#!.*\n)?# (\w+\.\w+)\n`).FindStringSubmatch(l.Text); m != nil {
		return m[1]
	}
	return ""
}

// A Shell runs listings in one directory. Each command gets a new sh.
type Shell struct {
	T        testing.TB
	Dir      string
	Env      []string // added to the test's own environment
	StandIns string   // shell functions, defined before each command
}

// Run saves a block that names a file, runs an sh block, and checks each command of a console block.
func (s Shell) Run(b Listing) {
	s.T.Helper()
	switch {
	case b.File() != "":
		testutil.Must(s.T, os.WriteFile(filepath.Join(s.Dir, b.File()), []byte(b.Text), 0o755))
	case b.Language == "sh":
		if out, err := s.output("set -e\n" + b.Text); err != nil {
			s.T.Errorf("%s%v\n%s", b.Text, err, out)
		}
	case b.Language == "console":
		for _, step := range b.Steps() {
			s.Check(step.Command, step.Output)
		}
	default:
		s.T.Errorf("cannot run this %s listing:\n%s", b.Language, b.Text)
	}
}

// Check runs a command and compares its stdout and stderr with shown. A command that shows nothing must succeed.
func (s Shell) Check(command, shown string) {
	s.T.Helper()
	out, err := s.output(command)
	if !slices.Equal(normalize(out), normalize(shown)) || err != nil && shown == "" {
		s.T.Errorf("$ %s\n%s(%v), but the page shows:\n%s", command, out, err, shown)
	}
}

func (s Shell) output(script string) (string, error) {
	cmd := exec.Command("sh", "-c", s.StandIns+"\n"+script)
	cmd.Dir, cmd.Env = s.Dir, append(os.Environ(), s.Env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// varying matches what differs between runs: times, durations, PIDs, and the IDs of runs, jobs and error groups.
var varying = regexp.MustCompile(`(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?|\b[\d.]+m?s\b|\bpid=\d+|` +
	`run=\S+|\b[A-Z2-7]{10}\b|\b[0-9a-f]{6}\b`)

// normalize masks what varies, and sorts the lines, since processes and their two streams have no fixed order.
func normalize(text string) (lines []string) {
	for line := range strings.Lines(varying.ReplaceAllString(text, "*")) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	slices.Sort(lines)
	return lines
}
