package publisher

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// readLines calls Lines with a long traceWait, so that a pause of this process or a child does not end a stack trace.
func readLines(t *testing.T, p *Publisher, r io.Reader, o LineOptions) {
	t.Helper()
	o.traceWait = cmp.Or(o.traceWait, 2*time.Minute)
	testutil.Must(t, p.Lines(context.Background(), r, o))
}

func TestLines(t *testing.T) {
	p, c := newCapture(t, Config{})
	const text = "starting\n" +
		"\n" +
		`{"level":"warning","msg":"slow","took":1.5,"logger":"db"}` + "\n" +
		"\r 10%|#   |\r 50%|##  |\r100%|####|\r\n" +
		"Traceback (most recent call last):\n  File \"x.py\", line 1, in <module>\n    f()\nValueError: bad\n" +
		"bin\x00ary \xff\xfe\n" +
		"no newline"
	for name, r := range map[string]io.Reader{
		"whole":      strings.NewReader(text),
		"bytes":      iotest.OneByteReader(strings.NewReader(text)),
		"data+error": iotest.DataErrReader(strings.NewReader(text)),
	} {
		t.Run(name, func(t *testing.T) {
			readLines(t, p, r, LineOptions{Logger: "child", Level: record.Debug, Attrs: []slog.Attr{slog.String("stream", "stderr")}})
			got := c.records(t, p)
			if len(got) != 6 {
				t.Fatalf("got records %v, want 6", got)
			}
			testutil.CheckFields(t, got[0], map[string]any{"msg": "starting", "level": "debug", "logger": "child", "stream": "stderr"})
			testutil.CheckFields(t, got[1], map[string]any{"msg": "slow", "level": "warn", "logger": "db", "took": "1.5", "stream": "stderr"})
			testutil.CheckFields(t, got[2], map[string]any{"msg": "100%|####|"})
			testutil.CheckFields(t, got[3], map[string]any{"msg": "ValueError: bad", "error": "ValueError: bad", "level": "error", "logger": "child", "stream": "stderr",
				"stack": "Traceback (most recent call last):\n  File \"x.py\", line 1, in <module>\n    f()\nValueError: bad"})
			testutil.CheckFields(t, got[4], map[string]any{"msg": "bin\x00ary ÿþ"})
			testutil.CheckFields(t, got[5], map[string]any{"msg": "no newline"})
		})
	}
}

func TestLinesObeyLevelsThatWereSet(t *testing.T) {
	p, c := newCapture(t, Config{Levels: "warn"})
	readLines(t, p, strings.NewReader("chatter\n{\"level\":\"error\",\"msg\":\"bad\"}\npanic: x\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:3 +0x1d\nexit status 2\n"), LineOptions{})
	got := c.records(t, p)
	if len(got) != 2 || got[0]["msg"] != "bad" || got[1]["level"] != "fatal" {
		t.Errorf(`got records %v, want 2: "bad" and a fatal one`, got)
	}
}

func TestLinesEndsWithItsContext(t *testing.T) {
	p, c := newCapture(t, Config{})
	r, w := io.Pipe()
	defer r.Close()
	ctx, cancel := context.WithCancelCause(context.Background())
	done := make(chan error)
	go func() { done <- p.Lines(ctx, r, LineOptions{}) }()
	io.WriteString(w, "line\nunfinished")
	io.WriteString(w, "!") // once this write returns, the first has been processed
	reason := errors.New("enough")
	cancel(reason)
	if err := <-done; !errors.Is(err, reason) {
		t.Errorf("got %v, want %v", err, reason)
	}
	got := c.records(t, p)
	if len(got) != 2 || !strings.HasPrefix(got[1]["msg"].(string), "unfinished") {
		t.Errorf(`got records %v, want 2, the second beginning with "unfinished"`, got)
	}
}

func TestLinesReportsAReadError(t *testing.T) {
	p, c := newCapture(t, Config{})
	bad := errors.New("bad disk")
	err := p.Lines(context.Background(), io.MultiReader(strings.NewReader("one\ntwo"), iotest.ErrReader(bad)), LineOptions{})
	if !errors.Is(err, bad) {
		t.Errorf("got %v, want %v", err, bad)
	}
	if got := c.records(t, p); len(got) != 2 {
		t.Errorf("got records %v, want 2", got)
	}
}

// The child is this test itself; see TestMain.
func TestLinesLogsOutputOfChildProcess(t *testing.T) {
	p, c := newCapture(t, Config{})
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	child := exec.Command(os.Args[0])
	child.Env = append(os.Environ(), childEnv+"=panic")
	child.Stdout, child.Stderr = w, w
	testutil.Must(t, child.Start())
	w.Close()
	readLines(t, p, r, LineOptions{Logger: "child"})
	if err := child.Wait(); err == nil {
		t.Error("the child did not panic")
	}
	got := c.records(t, p)
	if len(got) != 2 {
		t.Fatalf("got records %v, want 2", got)
	}
	testutil.CheckFields(t, got[0], map[string]any{"msg": "about to panic", "level": "info"})
	testutil.CheckFields(t, got[1], map[string]any{"level": "fatal", "error": "panic: boom"})
	if s, _ := got[1]["stack"].(string); !strings.HasPrefix(s, "goroutine ") || !strings.Contains(s, "publisher.runChild") {
		t.Errorf("got stack %q, want a goroutine's stack through publisher.runChild", s)
	}
}
