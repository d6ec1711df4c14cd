// Package testutil holds the small helpers that tests of many packages need. It builds on every system and imports nothing of the
// product, so any package's own tests can use it.
package testutil

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Timeout is the time after which a test counts as hung. It must be too long for a slow machine to reach.
const Timeout = 2 * time.Minute

// Must fails the test if err is not nil.
func Must(t testing.TB, err error) {
	if err != nil {
		t.Helper() // only here, since benchmarks and allocation counts call Must in their loops
		t.Fatal(err)
	}
}

// Value returns v, and panics if err is not nil. It is for use inside an expression.
func Value[V any](v V, err error) V {
	if err != nil {
		panic(err)
	}
	return v
}

// Until polls until cond holds, and fails the test after Timeout. what names the condition.
func Until(t testing.TB, what string, cond func() bool) {
	t.Helper()
	deadline := time.Now().Add(Timeout)
	for pause := time.Millisecond; !cond(); pause = min(2*pause, 20*time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting:", what)
		}
		time.Sleep(pause)
	}
}

// Context returns a context that ends after Timeout. Unlike t.Context, it can be used in a cleanup function.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	t.Cleanup(cancel)
	return ctx
}

// PublicTempDir is t.TempDir for a process of another user. It opens the test's own directories, and none above them.
func PublicTempDir(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	Must(t, os.Chmod(filepath.Dir(dir), 0o755)) // package testing makes one for each test
	Must(t, os.Chmod(dir, 0o755))
	return dir
}

// CheckFields checks fields of a decoded record. In want, a json.Number is given as a string, and nil means absent.
func CheckFields(t testing.TB, record, want map[string]any) {
	t.Helper()
	for key, value := range want {
		got, present := record[key]
		if n, isNumber := got.(json.Number); isNumber {
			got = n.String()
		}
		if got != value || present && value == nil {
			t.Errorf("%s is %v, want %v\nin %v", key, got, value, record)
		}
	}
}

// OneOf returns one of the values at random.
func OneOf[V any](r *rand.Rand, values ...V) V { return values[r.IntN(len(values))] }

// ReadFile returns the content of a file, which must exist.
func ReadFile(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	Must(t, err)
	return string(text)
}

// WriteFile creates or truncates a file, and returns its path. A new file has mode 0600.
func WriteFile(t testing.TB, path, text string) string {
	t.Helper()
	Must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// WriteExecutable writes a file that the test will run. No process is forked meanwhile: until its exec it would have the
// file open for writing, and running the file would fail with ETXTBSY.
func WriteExecutable(t testing.TB, path, text string) {
	t.Helper()
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	Must(t, os.WriteFile(path, []byte(text), 0o755))
}

// AppendFile appends to a file, which it creates if necessary.
func AppendFile(t testing.TB, path, text string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	Must(t, err)
	_, err = f.WriteString(text)
	Must(t, errors.Join(err, f.Close()))
}

// Gzip compresses text.
func Gzip[T string | []byte](text T) T {
	var b bytes.Buffer // its writes cannot fail
	z := gzip.NewWriter(&b)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return T(b.Bytes())
}

// A Buffer collects output that a test reads while other goroutines write it.
type Buffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
