//go:build unix

package commands

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A manualShell runs the listings of a docs page in order, as a reader would.
//
// A command in a console block must print what the page shows below it: "..." matches any lines, and "^C" ends a command
// that does not exit. The output of a command in an sh block must match its entry in answers.
type manualShell struct {
	t       *testing.T
	dir     string
	setup   string            // the cd and export commands so far
	answers map[string]string // output patterns, keyed by a substring of the command; a "^C" suffix marks a command that does not exit
	varying bool              // ignore times, IDs and column widths
}

var (
	shellBlock   = regexp.MustCompile("(?ms)^```(sh|console)\n(.*?)^```")
	shellCommand = regexp.MustCompile(`(?m)^(?:[^"\n]|"[^"]*")+`) // double quotes may span lines
	shellPrompt  = regexp.MustCompile(`(?m)^\$ `)
	varyingText  = regexp.MustCompile(`([\d-]+T)?\d\d:\d\d:[\d.]+Z?|\d\d-\d\d \d\d:\d\dZ|\b[A-Z2-7]{10,}\b|\b(\d+m)?[\d.]+m?s\b|pid=\d+|:\d+/|\d{9,}`)
)

// newManualShell returns a shell whose PATH has logbraid and any stubs that write adds. /usr/bin comes next, so that Python
// finds the system's pandas.
func newManualShell(t *testing.T, answers map[string]string) *manualShell {
	dir := t.TempDir()
	testutil.Must(t, os.Symlink(harness.Program(t, "logbraid"), dir+"/logbraid"))
	return &manualShell{t: t, dir: dir, setup: "exec 2>&1; PATH=$PWD:/usr/bin:$PATH\n", answers: answers}
}

func (sh *manualShell) write(name, text string) {
	path := filepath.Join(sh.dir, name)
	testutil.Must(sh.t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)))
}

func (sh *manualShell) start(command string, env ...string) *harness.Process {
	return harness.Start(sh.t, harness.Command{Name: command, Args: []string{"sh", "-c", sh.setup + command}, Dir: sh.dir, Env: env})
}

func (sh *manualShell) run(page string) {
	blocks := shellBlock.FindAllStringSubmatch(page, -1)
	if len(blocks) == 0 {
		sh.t.Fatal("no listings in:\n", page)
	}
	for _, block := range blocks {
		if block[1] == "sh" {
			for _, command := range shellCommand.FindAllString(block[2], -1) {
				sh.check(command, sh.answer(command), func(text string) string { return text })
			}
			continue
		}
		for _, step := range shellPrompt.Split(block[2], -1)[1:] {
			command := shellCommand.FindString(step)
			shown, endless := strings.CutSuffix(step[len(command)+1:], "^C\n")
			want := "^" + strings.ReplaceAll(regexp.QuoteMeta(sh.mask(shown)), `\.\.\.`+"\n", `(.*\n)*`) + "$"
			if endless {
				want += "^C"
			}
			sh.check(command, want, sh.mask)
		}
	}
}

func (sh *manualShell) answer(command string) string {
	for part, want := range sh.answers {
		if strings.Contains(command, part) {
			return want
		}
	}
	return "^$"
}

func (sh *manualShell) mask(text string) string {
	if !sh.varying {
		return text
	}
	return regexp.MustCompile(` +`).ReplaceAllString(varyingText.ReplaceAllString(text, "_"), " ")
}

func (sh *manualShell) check(command, want string, mask func(string) string) {
	if strings.HasPrefix(command, "cd ") || strings.HasPrefix(command, "export ") {
		sh.setup += command + "\n"
		return
	}
	want, endless := strings.CutSuffix(want, "^C")
	p := sh.start(command)
	matches := func() bool {
		return regexp.MustCompile(want).MatchString(mask(strings.TrimPrefix(p.Stdout()+"\n", "\n")))
	}
	if endless {
		harness.Until(sh.t, command+" to print "+want, matches)
		syscall.Kill(-p.Pid(), syscall.SIGKILL)
		p.Wait()
		return
	}
	wantCode := 0
	if strings.Contains(want, "\\^\n") { // the mark below a syntax error
		wantCode = 2
	}
	if code := p.Wait(); code != wantCode || !matches() {
		sh.t.Errorf("%s: exit code %d\n%s\nwant %s", command, code, p.Stdout(), want)
	}
}

// cutSection returns a page without one of its sections, and that section.
func cutSection(t *testing.T, page, heading string) (rest, section string) {
	before, after, found := strings.Cut(page, "\n## "+heading+"\n")
	if !found {
		t.Fatal("no section ", heading)
	}
	section, after, _ = strings.Cut(after, "\n## ")
	return before + "\n## " + after, section
}

// sampleShell returns a shell with a copy of the sample logs.
func sampleShell(t *testing.T) *manualShell {
	sh := newManualShell(t, nil)
	for _, name := range []string{"docs/examples/questions/shop.log", "docs/examples/questions/access.log"} {
		sh.write(name, repositoryFile(t, name))
	}
	return sh
}

// startJob starts a master of the app etl in the shell's log directory, and returns it with its worker w1.
func (sh *manualShell) startJob() (*embedded.Master, *slog.Logger) {
	m, err := embedded.Start(sh.t.Context(), embedded.Config{Dir: sh.dir + "/logs", App: "etl", Handlers: []string{"json://" + sh.dir + "/logs/app.jsonl"}})
	testutil.Must(sh.t, err)
	sh.t.Cleanup(func() { m.Close(context.Background()) })
	w, err := m.Publisher("w1")
	testutil.Must(sh.t, err)
	return m, slog.New(w.SlogHandler())
}
