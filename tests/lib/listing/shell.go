//go:build unix

package listing

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A Shell runs listings in order, as a reader would. Each command gets a new sh, to which cd, export and $? carry over.
type Shell struct {
	T     testing.TB
	Dir   string
	Env   []string       // added to the test's own environment
	Setup string         // runs before each command, for example to define a stand-in function
	Mask  *regexp.Regexp // from Varying: what to ignore in the output, with the column widths; nil ignores nothing

	// Strict requires that commands succeed and print their lines in order; see Matches for "...". Otherwise the order is free,
	// since processes and their two streams interleave, and a command whose output is shown may fail.
	Strict bool
	// Answers has the patterns for Expect of the commands in a strict shell's sh listings, keyed by a substring of the command.
	// Any other command there must print nothing.
	Answers map[string]string

	exitCode int // of the last command
}

// Varying matches what differs between runs: times, durations, PIDs, the IDs of runs and jobs, and the extra patterns.
func Varying(extra ...string) *regexp.Regexp {
	const common = `(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?|\b(\d+m)?[\d.]+m?s\b|pid=\d+|_host=\S+|\b[A-Z2-7]{10}\b`
	return regexp.MustCompile(strings.Join(append([]string{common}, extra...), "|"))
}

// Write creates an executable file below Dir.
func (s *Shell) Write(name, text string) {
	s.T.Helper()
	path := filepath.Join(s.Dir, name)
	testutil.Must(s.T, os.MkdirAll(filepath.Dir(path), 0o755))
	testutil.WriteExecutable(s.T, path, text)
}

// Start starts a script, with its standard error joined to its standard output.
func (s *Shell) Start(script string, env ...string) *harness.Process {
	s.T.Helper()
	prelude := fmt.Sprintf("exec </dev/null 2>&1\n%s\n(exit %d)\n", s.Setup, s.exitCode)
	return harness.Start(s.T, harness.Command{Name: script, Args: []string{"sh", "-c", prelude + script}, Dir: s.Dir, Env: slices.Concat(s.Env, env)})
}

// Run saves each listing that names a file, runs each sh listing, and checks the commands of each console listing.
func (s *Shell) Run(listings ...Listing) {
	s.T.Helper()
	for _, l := range listings {
		switch {
		case l.File() != "":
			s.Write(l.File(), l.Text)
		case l.Language == "console":
			for _, step := range l.Steps() {
				s.Check(step.Command, step.Output)
			}
		case l.Language == "sh" && s.Strict:
			for _, command := range commandLine.FindAllString(l.Text, -1) {
				s.Expect(command, s.answer(command))
			}
		case l.Language == "sh":
			s.Start("set -e\n" + l.Text).WaitOK()
		default:
			s.T.Errorf("cannot run this %s listing:\n%s", l.Language, l.Text)
		}
	}
}

var commandLine = regexp.MustCompile(`(?m)^(?:[^"\n]|"[^"]*")+`) // double quotes may span lines

func (s *Shell) answer(command string) string {
	for substring, want := range s.Answers {
		if strings.Contains(command, substring) {
			return want
		}
	}
	return "^$"
}

// Check runs a command and compares its output with shown. A last line "^C" marks a command that does not exit.
func (s *Shell) Check(command, shown string) {
	s.T.Helper()
	s.run(command, shown, func(want, output string) bool {
		if s.Strict {
			return regexp.MustCompile("^" + pattern(s.normalize(want)) + "$").MatchString(s.normalize(output))
		}
		return slices.Equal(slices.Sorted(strings.Lines(s.normalize(want))), slices.Sorted(strings.Lines(s.normalize(output))))
	})
}

// Expect is Check with a regular expression, which may end in "^C", and without Mask.
func (s *Shell) Expect(command, expr string) {
	s.T.Helper()
	s.run(command, expr, func(want, output string) bool { return regexp.MustCompile(want).MatchString(output) })
}

func (s *Shell) run(command, want string, equal func(want, output string) bool) {
	s.T.Helper()
	if strings.HasPrefix(command, "cd ") || strings.HasPrefix(command, "export ") {
		s.Setup += "\n" + command
		return
	}
	want, _, endless := strings.Cut(want, "^C")
	p := s.Start(command)
	matches := func() bool { return equal(want, strings.TrimPrefix(p.Stdout()+"\n", "\n")) }
	if endless {
		harness.Until(s.T, command+" to print "+want, matches)
		syscall.Kill(-p.Pid(), syscall.SIGKILL)
		p.Wait()
		return
	}
	wantCode := 0
	if strings.Contains(want, "^\n") { // the caret below a syntax error
		wantCode = 2
	}
	code := p.Wait()
	mayFail := !s.Strict && want != ""
	if code != wantCode && !mayFail || !matches() {
		s.T.Errorf("$ %s\n%s\n(%v), but want:\n%s", strings.TrimSpace(command), p.Stdout(), p.State(), want)
	}
	s.exitCode = code & 0xff // exit takes no negative number
}

func (s *Shell) normalize(text string) (masked string) {
	if s.Mask == nil {
		return text
	}
	for line := range strings.Lines(s.Mask.ReplaceAllString(text, "_")) {
		masked += strings.Join(strings.Fields(line), " ") + "\n"
	}
	return masked
}

// RunGo runs each Go block as ./etl in an empty directory. The block after it shows the result: a console block has its own
// commands, and a text block has the records of the app after the command start. There, "go build" does nothing.
func (s *Shell) RunGo(blocks []Listing, f Frame, start string) {
	s.T.Helper()
	program := f.Build(s.T, blocks)
	for i, b := range blocks {
		if b.Language != "go" {
			continue
		}
		one := *s
		one.Dir = s.T.TempDir()
		one.Env = append([]string{fmt.Sprint("LISTING=", i)}, s.Env...)
		one.Setup += "\ngo() { [ $1 = build ]; }"
		testutil.Must(s.T, os.Symlink(program, filepath.Join(one.Dir, "etl")))
		switch {
		case i+1 == len(blocks) || blocks[i+1].Language == "go":
			s.T.Errorf("no output is shown for:\n%s", b.Text)
		case blocks[i+1].Language == "text":
			one.Check(start+" >/dev/null 2>&1; logbraid logs --app etl", blocks[i+1].Text)
		default:
			one.Run(blocks[i+1])
		}
	}
}
