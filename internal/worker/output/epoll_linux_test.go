package output

import (
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func writeText(t *testing.T, f *os.File, text string) {
	t.Helper()
	_, err := f.WriteString(text)
	testutil.Must(t, err)
}

// readAfterWait makes w wait for a line, and returns the stack of the goroutine while it waited.
func readAfterWait(t *testing.T, w *watcher, theirs *os.File) (stack string) {
	t.Helper()
	read := make(chan chunk)
	go func() { read <- nextChunk(w) }()
	buf := make([]byte, 1<<20)
	for stack == "" {
		runtime.Gosched()
		for g := range strings.SplitSeq(string(buf[:runtime.Stack(buf, true)]), "\n\n") {
			waits := strings.Contains(g, "[IO wait") || strings.Contains(g, "unix.EpollWait")
			if waits && strings.Contains(g, "nextChunk") {
				stack = g
			}
		}
	}
	writeText(t, theirs, "line")
	if c := <-read; string(c.data) != "line" {
		t.Fatalf("read %q, %v, want the line", c.data, c.err)
	}
	return stack
}

func TestWatcherUsesPollerExceptInFlood(t *testing.T) {
	w, s, theirs := watchPipe(t)
	defer w.remove(s)
	for range 3 {
		w.next(time.Now().Add(time.Millisecond)) // an expired deadline must not end later waits
		if stack := readAfterWait(t, w, theirs); !strings.Contains(stack, "[IO wait") {
			t.Fatalf("the watcher blocks a thread:\n%s", stack)
		}
		for range 100 {
			writeText(t, theirs, "flood")
			if c := w.next(time.Now()); string(c.data) != "flood" {
				t.Fatalf("read %q, %v with a past deadline, want the pending bytes", c.data, c.err)
			}
		}
		if w.epoll.attached != nil {
			t.Fatal("the writes of a flood wake Go's poller")
		}
	}
}

func TestWatcherWaitsWithoutSpareDescriptor(t *testing.T) {
	w, s, theirs := watchPipe(t)
	defer w.remove(s)
	w.epoll.detach() // as after a flood
	var limit unix.Rlimit
	testutil.Must(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &limit))
	testutil.Must(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Max: limit.Max}))
	defer func() { testutil.Must(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &limit)) }()
	if c := w.next(time.Now().Add(time.Millisecond)); c.stream != nil {
		t.Errorf("read %q, %v from an empty pipe", c.data, c.err)
	}
	readAfterWait(t, w, theirs)
}

func TestWatcherKeepsOrderBetweenStreams(t *testing.T) {
	w, first, theirs := watchPipe(t)
	defer w.remove(first)
	pipes := []*os.File{theirs}
	for range 3 {
		ours, theirs, err := os.Pipe()
		testutil.Must(t, err)
		defer theirs.Close()
		s := &stream{ReadEnd: ReadEnd{File: ours}}
		testutil.Must(t, w.add(s))
		defer w.remove(s)
		pipes = append(pipes, theirs)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 200 {
		if round%40 == 0 {
			readAfterWait(t, w, theirs)
		}
		var got, want string
		for _, i := range random.Perm(len(pipes)) {
			name := "abcd"[i : i+1]
			writeText(t, pipes[i], name)
			want += name
		}
		for range pipes {
			got += string(nextChunk(w).data)
		}
		if got != want {
			t.Fatalf("round %d: read %q, want %q", round, got, want)
		}
	}
}
