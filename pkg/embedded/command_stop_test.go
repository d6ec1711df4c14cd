//go:build unix

package embedded

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, errors.New("the writer is broken") }

// Cmd applies Cancel and WaitDelay itself, and must come to the same results as os/exec.
func TestCmdStopsAsExecDoes(t *testing.T) {
	t.Parallel()
	m := start(t, testConfig(t.TempDir()))
	const (
		waits        = "echo up; read line; echo down >&2"       // until its input ends
		leavesAChild = "exec 3<&0; cat <&3 & echo up; read line" // which holds the output until then
	)
	type setUp func(c *exec.Cmd, endInput func())
	cancelWith := func(err error) setUp {
		return func(c *exec.Cmd, endInput func()) { c.Cancel = func() error { endInput(); return err } }
	}
	input := func(r func() io.Reader) setUp { return func(c *exec.Cmd, _ func()) { c.Stdin = r() } }
	plenty := input(func() io.Reader { return strings.NewReader(strings.Repeat("up\n", 1<<20)) })
	readOnly := testutil.Value(os.Open(os.DevNull))
	defer readOnly.Close()
	noCancel := func(c *exec.Cmd, _ func()) { c.Cancel = nil }
	for name, c := range map[string]struct {
		script    string
		waitDelay time.Duration
		cancel    bool
		setUp     setUp
		want      string
	}{
		"exits":                     {script: "echo up; echo down >&2", want: "<nil>"},
		"exits with 0 on Cancel":    {script: waits, cancel: true, setUp: cancelWith(nil), want: "context canceled"},
		"Cancel comes too late":     {script: waits, cancel: true, setUp: cancelWith(os.ErrProcessDone), want: "<nil>"},
		"Cancel fails":              {script: waits, cancel: true, setUp: cancelWith(errors.New("no")), want: "exec: canceling Cmd: no"},
		"killed without Cancel":     {script: waits, waitDelay: time.Millisecond, cancel: true, setUp: noCancel, want: "signal: killed"},
		"killed, and child is left": {script: leavesAChild, waitDelay: time.Millisecond, cancel: true, setUp: noCancel, want: "signal: killed"},
		"exits, and child is left":  {script: "exec 3<&0; cat <&3 &", waitDelay: time.Millisecond, want: exec.ErrWaitDelay.Error()},
		"reads all of a reader":     {script: "wc -l", setUp: plenty, want: "<nil>"},
		"reads a part of it":        {script: "read line; echo $line", setUp: plenty, want: "<nil>"},
		"reads none of it":          {script: "echo up", setUp: plenty, want: "<nil>"},
		"the reader fails to write a copy": {script: "cat", want: "write /dev/null: bad file descriptor",
			setUp: input(func() io.Reader { return io.TeeReader(strings.NewReader("up\n"), readOnly) })},
		"the reader fails": {script: "cat", want: "no input",
			setUp: input(func() io.Reader { return iotest.ErrReader(errors.New("no input")) })},
		"the writer fails": {script: "echo up", want: "the writer is broken",
			setUp: func(c *exec.Cmd, _ func()) { c.Stdout = brokenWriter{} }},
	} {
		run := func(command func(context.Context) (fields *exec.Cmd, start, wait func() error)) string {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			stdin, input, err := os.Pipe()
			testutil.Must(t, err)
			defer filesystem.CloseAll(stdin, input)
			cmd, start, wait := command(ctx)
			output := new(testutil.Buffer)
			cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, output, output
			cmd.WaitDelay = c.waitDelay
			if c.setUp != nil {
				c.setUp(cmd, func() { input.Close() })
			}
			testutil.Must(t, start())
			if c.cancel {
				testutil.Until(t, "the first line", func() bool { return strings.HasPrefix(output.String(), "up\n") })
				cancel()
			}
			return fmt.Sprintf("%v; %q; %T", wait(), output.String(), cmd.Stderr)
		}
		want := run(func(ctx context.Context) (*exec.Cmd, func() error, func() error) {
			cmd := exec.CommandContext(ctx, "sh", "-c", c.script)
			return cmd, cmd.Start, cmd.Wait
		})
		got := run(func(ctx context.Context) (*exec.Cmd, func() error, func() error) {
			cmd := m.Command(ctx, "w1", "sh", "-c", c.script)
			return cmd.Cmd, cmd.Start, cmd.Wait
		})
		if got != want || !strings.HasPrefix(got, c.want+";") {
			t.Errorf("%s: got %s; os/exec has %s; want the error %q", name, got, want, c.want)
		}
	}
}

func TestSecondRunAfterFailedStartReturnsAsExecDoes(t *testing.T) {
	t.Parallel()
	m := start(t, testConfig(t.TempDir()))
	missing := filepath.Join(t.TempDir(), "missing")
	for name, setUp := range map[string]func(*exec.Cmd){
		"a buffer as Stdout": func(c *exec.Cmd) { c.Stdout = new(testutil.Buffer) },
		"no files": func(c *exec.Cmd) {
			c.Stdin, c.Stdout, c.Stderr = strings.NewReader("unread"), new(testutil.Buffer), new(testutil.Buffer)
		},
		"no streams": func(*exec.Cmd) {},
	} {
		oracle, cmd := exec.CommandContext(t.Context(), missing), m.Command(t.Context(), "w1", missing)
		setUp(oracle)
		setUp(cmd.Cmd)
		for _, run := range []string{"first", "second"} {
			result := make(chan error, 1)
			go func() { result <- cmd.Run() }()
			testutil.Until(t, name+": the "+run+" Run to return", func() bool { return len(result) > 0 })
			if got, want := errors.Unwrap(<-result), oracle.Run(); got == nil || fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%s: the %s Run returned %v; os/exec returns %v", name, run, got, want)
			}
		}
	}
}

func TestCmdWithEndedContextDoesNotStart(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	cmd := start(t, testConfig(t.TempDir())).Command(ctx, "w1", "true")
	if _, err := cmd.Output(); !errors.Is(err, context.Canceled) || cmd.Process != nil {
		t.Errorf("got %v and process %v, want context.Canceled and none", err, cmd.Process)
	}
}

// A library that is given the embedded exec.Cmd starts that.
func TestEmbeddedCmdStillStopsWithItsContext(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cmd := start(t, testConfig(t.TempDir())).Command(ctx, "w1", "sleep", "120").Cmd
	testutil.Must(t, cmd.Start())
	cancel()
	if err := cmd.Wait(); fmt.Sprint(err) != "signal: terminated" {
		t.Errorf("got %v, want the worker to end by SIGTERM", err)
	}
}

// A readerFunc is a worker's input that is not a file.
type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// Cancel might signal a process that has got the worker's ID meanwhile.
func TestCancelIsNotCalledWhileInputOutlastsWorker(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cmd := start(t, testConfig(dir)).Command(ctx, "w1", "true")
	cmd.WaitDelay = time.Millisecond
	cmd.Cancel = func() error { return errors.New("Cancel was called") }
	closed := make(chan struct{})
	cmd.Stdin = readerFunc(func([]byte) (int, error) {
		<-closed
		return 0, io.EOF
	})
	testutil.Must(t, cmd.Start())
	testutil.Until(t, "the input to be given up", func() bool {
		_, err := cmd.direct.pipes[0].Stat()
		return err != nil
	})
	cancel()
	close(closed)
	if err := cmd.Wait(); !errors.Is(err, exec.ErrWaitDelay) {
		t.Errorf("got %v, want exec.ErrWaitDelay", err)
	}
}

// A readFromWriter notes whether a copy to it is in progress.
type readFromWriter struct {
	io.Writer
	finished atomic.Bool
}

func (w *readFromWriter) ReadFrom(r io.Reader) (int64, error) {
	defer w.finished.Store(true)
	return io.Copy(io.Discard, r)
}

func TestFailedStartLeavesStreamsToCaller(t *testing.T) {
	t.Parallel()
	m := start(t, testConfig(t.TempDir()))
	for range 20 {
		out, in := &readFromWriter{Writer: io.Discard}, strings.NewReader("unread")
		cmd := m.Command(t.Context(), "w1", filepath.Join(t.TempDir(), "missing"))
		cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, out
		if err := cmd.startProcess(); err == nil || !out.finished.Load() || in.Len() == 0 {
			t.Fatalf("got %v, copy finished: %v, %d bytes of input left; want an error and untouched streams", err, out.finished.Load(), in.Len())
		}
	}
}
