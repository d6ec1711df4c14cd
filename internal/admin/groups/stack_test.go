//go:build unix

package groups

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A crasher is the executable of testdata/crash.
type crasher string

func buildCrasher(t *testing.T) crasher {
	return crasher(testutil.Build(t, filepath.Join(t.TempDir(), "crash"), "./testdata/crash"))
}

// dump returns what the runtime prints. Each round has another GOTRACEBACK and stack size.
func (c crasher) dump(t *testing.T, how string, sig os.Signal, round int) string {
	var stderr bytes.Buffer
	cmd := exec.Command(string(c), how, fmt.Sprint(round))
	cmd.Env, cmd.Stderr = []string{"GOMAXPROCS=2", "GOTRACEBACK=" + []string{"single", "all", "system"}[round%3]}, &stderr
	out, _ := cmd.StdoutPipe()
	testutil.Must(t, cmd.Start())
	if n, _ := out.Read(make([]byte, 1)); n > 0 {
		_ = cmd.Process.Signal(sig)
	}
	_ = cmd.Wait()
	return stderr.String()
}

// addOutput adds the records that a wrapper makes of a program's standard error.
func addOutput(t *testing.T, groups *Set, stderr string) {
	o := parse.Options{Level: record.Warn, MaxRecord: 1 << 18, TraceWait: time.Hour}
	err := parse.Read(t.Context(), strings.NewReader(stderr), o, func(l *encode.Line) {
		defer l.Free()
		text := wire.AppendSeqEnd(wire.AppendTrailer(bytes.Clone(l.Finish(o.MaxRecord)), record.Identity{App: "jobs", Worker: "w1", Run: "RUN0000001"}), 1)
		groups.Add(text[:len(text)-1])
	})
	testutil.Must(t, err)
}

// shuffleGoroutines reorders the goroutines of a dump, except for the first fixed ones.
func shuffleGoroutines(random *rand.Rand, dump string, fixed int) string {
	dump, registers, _ := strings.Cut(dump, "\n\nrax ")
	all := strings.Split(strings.TrimSpace(dump), "\n\ngoroutine ")
	rest := all[1+fixed:]
	random.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	if registers != "" {
		all[len(all)-1] += "\n\nrax " + registers
	}
	return strings.Join(all, "\n\ngoroutine ") + "\n"
}

// isConclusive reports whether the dump after a signal shows that the program is in the function. That is a matter of chance:
// the signal may arrive while a stack cannot be unwound, or while one of the runtime's own goroutines is running.
func isConclusive(dump, function string) bool {
	call := "main." + function + "("
	for goroutine := range strings.SplitSeq(dump, "\n\ngoroutine ") {
		header, frames, _ := strings.Cut(goroutine, "\n")
		if strings.Contains(header, "[running") && !strings.Contains(frames, call) {
			return false
		}
	}
	return strings.Contains(dump, call)
}

func TestGoCrashesAreGroupedByApplicationFrame(t *testing.T) {
	program, random := buildCrasher(t), rand.New(rand.NewPCG(1, 2))
	for _, tc := range []struct {
		how         string
		signals     []os.Signal
		one, ofMany string // the function named, without and with other goroutines
	}{
		{"idle", []os.Signal{syscall.SIGABRT, syscall.SIGQUIT}, "idle", ""},
		{"busy", []os.Signal{syscall.SIGABRT, syscall.SIGQUIT}, "busy", ""},
		{"deadlock", nil, "block", ""},
		{"overflow", nil, "ping", "ping"},
		{"map", nil, "write", "write"},
		{"nil", nil, "store", "store"},
		{"library", nil, "repeat", "repeat"},
		{"unlock", nil, "unlock", "unlock"},
	} {
		fixed := 0 // a signal reaches any goroutine; in other dumps the first one has a meaning
		if tc.signals == nil {
			tc.signals, fixed = []os.Signal{nil}, 1
		}
		for _, sig := range tc.signals {
			for how, function := range map[string]string{tc.how: tc.one, tc.how + " among many": tc.ofMany} {
				groups, want := NewSet(record.Warn), "main."+function+" (main.go)"
				for round := range 3 {
					dump := program.dump(t, how, sig, round)
					if function == "" || sig != nil && !isConclusive(dump, function) {
						want = ""
					}
					addOutput(t, groups, dump)
					for range 3 {
						addOutput(t, groups, shuffleGoroutines(random, dump, fixed))
					}
				}
				if all := groups.All(); len(all) != 1 || all[0].Location != want {
					t.Errorf("%s, signal %v: %d groups, want one in %q:", how, sig, len(all), want)
					for _, g := range all {
						t.Log(g.Description())
					}
				}
			}
		}
	}

	idle := program.dump(t, "idle", syscall.SIGABRT, 0)
	const running = "\ngoroutine 99 [running]:\n\tgoroutine running on other thread; stack unavailable\n\ngoroutine "
	for name, dumps := range map[string][]string{
		"two places":         {idle, program.dump(t, "busy", syscall.SIGABRT, 0), idle},
		"a stack is unknown": {strings.Replace(idle, "\ngoroutine ", running, 1)},
	} {
		groups := NewSet(record.Warn)
		addOutput(t, groups, strings.Join(dumps, ""))
		if all := groups.All(); len(all) != 1 || all[0].Description() != "FATAL SIGABRT: abort" {
			t.Errorf("%s: %d groups, the first of them %s", name, len(all), all[0].Description())
		}
	}
}
