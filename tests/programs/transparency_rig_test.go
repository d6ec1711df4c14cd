//go:build integration && unix

package programs

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/creack/pty"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A stdioKind is what a program's standard streams are.
type stdioKind string

const (
	pipes    stdioKind = "pipes"
	files    stdioKind = "files"
	terminal stdioKind = "terminal" // one that it controls; logbraid run gets --tty, unless the program has keys
)

// A step waits for a text in the output, and acts.
type step struct {
	after  string
	keys   string
	signal syscall.Signal
	group  bool // the signal goes to the process group
}

// An outcome is all that can be seen of a program.
type outcome struct{ stdout, stderr, status, files string }

// A sampleRunner runs a program, always in the same directory and from the same files.
type sampleRunner struct {
	*job
	sample
	stdio stdioKind
	user  *syscall.Credential // nil: the test's
}

// A capture is a stream of a program, as far as it has come.
type capture struct {
	mu   sync.Mutex
	text []byte
	file string
}

func (c *capture) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.text = append(c.text, p...)
	return len(p), nil
}

func (c *capture) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	text, _ := os.ReadFile(c.file)
	return string(c.text) + string(text)
}

// prepare recreates the working directory.
func (s sampleRunner) prepare() {
	testutil.Must(s, os.RemoveAll(s.path("work")))
	s.write("work/words", words)
	for name, text := range s.sample.files {
		s.write("work/"+name, text)
	}
	if s.user != nil {
		testutil.Must(s, os.Chmod(filepath.Dir(s.dir), 0o755))
		testutil.Must(s, filepath.WalkDir(s.dir, func(path string, _ fs.DirEntry, _ error) error {
			return os.Lchown(path, int(s.user.Uid), int(s.user.Gid)) // a link may lead outside
		}))
	}
}

// execute runs the program behind a wrapper, or alone.
func (s sampleRunner) execute(wrapper ...string) outcome {
	s.prepare()
	ctx, cancel := context.WithTimeout(s.Context(), 2*time.Minute)
	defer cancel()
	args := slices.Concat(wrapper, s.args)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.SysProcAttr = s.path("work"), &syscall.SysProcAttr{Setsid: true, Credential: s.user}
	cmd.Env = append([]string{hermetic.Env(s.T), "PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "LC_ALL=C.UTF-8", "TERM=dumb", "PYTHONDONTWRITEBYTECODE=1"}, s.env...)
	var stdout, stderr capture
	var keyboard *os.File
	var reading sync.WaitGroup
	var theirs []*os.File
	cmd.Stdin = strings.NewReader(words)
	switch s.stdio {
	case pipes:
		cmd.Stdout, cmd.Stderr = &stdout, &stderr
	case files:
		stdout.file, stderr.file = s.path("stdout"), s.path("stderr")
		for _, path := range []string{s.path("work/words"), stdout.file, stderr.file} {
			f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
			testutil.Must(s, err)
			theirs = append(theirs, f)
		}
		testutil.Must(s, cmp.Or(theirs[1].Truncate(0), theirs[2].Truncate(0)))
		cmd.Stdin, cmd.Stdout, cmd.Stderr = theirs[0], theirs[1], theirs[2]
	case terminal:
		ours, tty, err := pty.Open()
		testutil.Must(s, err)
		defer ours.Close()
		testutil.Must(s, pty.Setsize(ours, &pty.Winsize{Rows: 40, Cols: 130}))
		keyboard, theirs = ours, []*os.File{tty}
		cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Setctty, cmd.SysProcAttr.Ctty = tty, tty, true, 1
		if !s.readsStdin {
			cmd.Stdin = tty
		}
		reading.Go(func() { _, _ = io.Copy(&stdout, ours) })
	}
	testutil.Must(s, cmd.Start())
	defer syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	for _, f := range theirs {
		f.Close()
	}
	seen := 0
	for _, step := range s.steps {
		harness.Until(s.T, fmt.Sprintf("%q from %v", step.after, args), func() bool {
			i := strings.Index(stdout.String()[seen:], step.after)
			if i >= 0 {
				seen += i + len(step.after)
			}
			return i >= 0
		})
		switch {
		case step.keys != "":
			_, err := keyboard.WriteString(step.keys)
			testutil.Must(s, err)
		case step.group:
			testutil.Must(s, syscall.Kill(-cmd.Process.Pid, step.signal))
		default:
			testutil.Must(s, cmd.Process.Signal(step.signal))
		}
	}
	_ = cmd.Wait()
	reading.Wait()
	status := strings.TrimSuffix(cmd.ProcessState.String(), " (core dumped)")
	return outcome{stdout.String(), stderr.String(), status, s.listFiles()}
}

func (s sampleRunner) listFiles() string {
	var b strings.Builder
	testutil.Must(s, filepath.WalkDir(s.path("work"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || d.Name() == "index" { // git's has inode numbers
			return err
		}
		info, _ := d.Info()
		text, err := os.ReadFile(path)
		fmt.Fprintf(&b, "%s %v %q\n", path, info.Mode(), text)
		return err
	}))
	return b.String()
}

// sortedLines leaves out blank ones, and white space at the ends.
func sortedLines(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
