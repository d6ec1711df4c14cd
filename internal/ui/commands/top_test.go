//go:build unix

package commands

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startTop runs "top" on a real terminal. script is the shell's line for it, where "$@" is the command.
// Afterwards the shell reports the exit code and the state of the terminal, and reads a line.
func startTop(t *testing.T, dir, script string) *harness.Terminal {
	exe, err := os.Executable()
	testutil.Must(t, err)
	script = `modes=$(stty -g); ` + script + `; code=$?; [ "$modes" = "$(stty -g)" ] && echo "restored, exit $code"; head -n 1 | tr a-z A-Z`
	cmd := exec.CommandContext(t.Context(), "sh", "-c", script, "sh", exe, "top", "--dir", dir)
	cmd.Env = append(os.Environ(), asProgram+"=1", "NO_COLOR=")
	terminal := harness.OnTerminal(t, cmd)
	t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has ended it
	terminal.WaitForScreen("arriving")
	return terminal
}

func startLogForTop(t *testing.T) (dir string) {
	dir = filepath.Join(t.TempDir(), "logs")
	m := harness.StartMaster(t, harness.MasterSpec{Dir: dir})
	harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true}, m.WorkerEnv("w1")).Log(1)
	return dir
}

func waitForRestoredTerminal(terminal *harness.Terminal) {
	terminal.WaitFor("\x1b[?1049l") // leaves the alternate screen
	terminal.WaitFor("restored, exit 0")
	terminal.Press("next command\r")
	terminal.WaitFor("NEXT COMMAND")
}

// Top lists the worker, and Enter shows the worker's log.
func TestTop(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := startLogForTop(t)
	for name, c := range map[string]struct {
		script, needs string
		colorless     bool
	}{
		"plain":                   {script: `"$@"`},
		"redirected input":        {script: `echo q | "$@"`},
		"no controlling terminal": {script: `setsid -w "$@"`, needs: "setsid"},
		"C locale":                {script: `LC_ALL=C "$@"`},
		"Latin-1 locale":          {script: `env LC_ALL=de_DE.ISO-8859-1 "$@"`},
		"unknown terminal":        {script: `TERM=nonesuch "$@"`},
		"dumb terminal":           {script: `TERM=dumb COLORTERM=truecolor "$@"`, colorless: true},
		"NO_COLOR":                {script: `NO_COLOR=1 "$@"`, colorless: true},
	} {
		t.Run(name, func(t *testing.T) {
			if c.needs != "" {
				needs.Program(t, c.needs)
			}
			terminal := startTop(t, dir, c.script)
			terminal.WaitForScreen("●")
			if out := terminal.Output(); strings.LastIndex(out, "\x1b=") > strings.LastIndex(out, "\x1b>") {
				t.Error("the keypad is in application mode, where it types no digits")
			}
			terminal.Press("\x1b[200~q\x1b[201~") // pasted text is not a key
			terminal.Press("/w1\r")
			terminal.WaitForScreen("etl/w1")
			terminal.Press("\r")
			terminal.WaitForScreen("etl.load")
			terminal.Press("q")
			waitForRestoredTerminal(terminal)
			if hasGreen := strings.Contains(terminal.Output(), "\x1b[32m"); hasGreen == c.colorless {
				t.Errorf("got green text: %t, want %t", hasGreen, !c.colorless)
			}
		})
	}
}

// A terminal that is not in UTF-8 sends the single byte 0xFC for "ü".
func TestTopIgnoresInvalidByteAndReadsValidOnes(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := startLogForTop(t)
	for _, locale := range []string{"C", "C.UTF-8", "C.utf8", "de_DE.ISO-8859-1"} {
		t.Run(locale, func(t *testing.T) {
			terminal := startTop(t, dir, `env LC_ALL=`+locale+` "$@"`)
			terminal.Press("/grün\r")
			terminal.WaitForScreen("grün")
			terminal.Press("\xfc")
			terminal.Press("q")
			waitForRestoredTerminal(terminal)
		})
	}
}

func TestSignalEndsTop(t *testing.T) {
	t.Parallel()
	dir := startLogForTop(t)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		terminal := startTop(t, dir, `sh -c 'echo "pid $$."; exec "$@"' sh "$@"`)
		_, rest, _ := strings.Cut(terminal.Output(), "pid ")
		number, _, _ := strings.Cut(rest, ".")
		pid, err := strconv.Atoi(number)
		testutil.Must(t, err)
		testutil.Must(t, syscall.Kill(pid, signal))
		waitForRestoredTerminal(terminal)
	}
}
