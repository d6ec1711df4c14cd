//go:build unix

package embedded

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type failingWriter struct{}

func (failingWriter) Write([]byte) (int, error) { return 0, io.ErrShortWrite }

func TestTee(t *testing.T) {
	const rows = 8000 // more than two pipes hold
	var printed strings.Builder
	for row := range rows {
		fmt.Fprintf(&printed, "\x1b[32mloaded\x1b[0m row %d\n", row)
	}
	const warning = "slow query\n"
	for name, tc := range map[string]struct {
		run  func(*Cmd) (shown []byte, err error)
		want int
		err  error
	}{
		"Output":         {run: (*Cmd).Output, want: printed.Len()},
		"CombinedOutput": {run: (*Cmd).CombinedOutput, want: printed.Len() + len(warning)},
		"file": {want: printed.Len(), run: func(c *Cmd) ([]byte, error) {
			f, _ := os.Create(filepath.Join(c.Dir, "out"))
			c.Stdout = f
			err := errors.Join(c.Run(), f.Close())
			shown, _ := os.ReadFile(f.Name())
			return shown, err
		}},
		"StdoutPipe": {want: printed.Len(), run: func(c *Cmd) ([]byte, error) {
			pipe, _ := c.StdoutPipe()
			err := c.Start()
			shown, _ := io.ReadAll(pipe)
			return shown, errors.Join(err, c.Wait())
		}},
		"a writer fails": {want: len(warning), err: io.ErrShortWrite, run: func(c *Cmd) ([]byte, error) {
			var stderr bytes.Buffer
			c.Stdout, c.Stderr = failingWriter{}, &stderr
			err := c.Run()
			return stderr.Bytes(), err
		}},
	} {
		for _, noRelay := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/NoRelay=", noRelay), func(t *testing.T) {
				dir, console := t.TempDir(), new(bytes.Buffer)
				m, err := Start(t.Context(), Config{Dir: dir, NoRelay: noRelay, FSync: "never", ConsoleErr: console, NoCrashOutput: true})
				testutil.Must(t, err)
				c := m.Command(t.Context(), "w1", "sh", "-c", "cat; echo slow query >&2")
				c.Tee, c.Dir, c.Stdin = true, t.TempDir(), strings.NewReader(printed.String())
				shown, err := tc.run(c)
				if !errors.Is(err, tc.err) || len(shown) != tc.want {
					t.Errorf("%d bytes shown, want %d; error %v, want %v", len(shown), tc.want, err, tc.err)
				}
				if tc.want == printed.Len() && string(shown) != printed.String() {
					t.Error("the output is changed")
				}
				testutil.Must(t, m.Close(t.Context()))
				log, _ := os.ReadFile(filepath.Join(dir, "app.jsonl"))
				if n, warnings := bytes.Count(log, []byte(" row ")), bytes.Count(log, []byte("slow query")); n != rows || warnings != 1 {
					t.Errorf("%d rows and %d warnings logged, want %d and 1", n, warnings, rows)
				}
				if n := strings.Count(string(shown)+console.String(), "slow query"); n != 1 {
					t.Errorf("the warning is shown %d times, want 1", n)
				}
			})
		}
	}
}

// The worker's last lines fit into two pipes, so it exits while the relay still waits for the reader of Tee.
func TestStoppedWorkersLastLinesPassASlowTee(t *testing.T) {
	t.Parallel()
	const rows = 1000
	script := fmt.Sprintf(`trap 'seq -f "row %%090g" %d; exit' TERM; echo up; while sleep 0.02; do :; done`, rows)
	for _, noRelay := range []bool{false, true} {
		t.Run(fmt.Sprint("NoRelay=", noRelay), func(t *testing.T) {
			t.Parallel()
			cfg := testConfig(t.TempDir())
			cfg.NoRelay = noRelay
			m := start(t, cfg)
			m.linger = time.Hour
			terminal, shown, err := os.Pipe()
			testutil.Must(t, err)
			defer filesystem.CloseAll(terminal, shown)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			c := m.Command(ctx, "w1", "sh", "-c", script)
			c.Tee = true
			c.Stdout = shown
			testutil.Must(t, c.Start())
			testutil.Value(bufio.NewReader(terminal).ReadString('\n'))

			cancel()
			time.AfterFunc(5*lingerAfterStop, func() { _, _ = io.Copy(io.Discard, terminal) })
			_ = c.Wait() // it reports the stop
			testutil.Must(t, m.Close(testutil.Context(t)))
			if got := count(readLog(t, cfg.Dir), func(e entry) bool { return strings.HasPrefix(e.Msg, "row ") }); got != rows {
				t.Errorf("got %d rows in the log, want %d", got, rows)
			}
		})
	}
}
