//go:build unix

package embedded

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
