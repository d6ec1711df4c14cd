package embedded

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/worker/ring"
)

// Layout of a master's state, under DIR/.logbraid. The collector keeps its lock
// and its journal there too; the holder of that lock owns all of it.
//
//	address          nats://127.0.0.1:PORT, read by workers at every dial
//	address.lock     locked while the server listens there
//	tokens/<worker>  a worker's token, 0600; tokens/=reader the readers'
//	buffer/          buffer files and crash outputs of the workers
//	stream/          the server's store, in stream delivery
type state struct{ dir string }

func stateOf(dir string) state { return state{dir: filepath.Join(dir, ".logbraid")} }

func (s state) address() string { return filepath.Join(s.dir, "address") }
func (s state) tokens() string  { return filepath.Join(s.dir, "tokens") }
func (s state) buffer() string  { return filepath.Join(s.dir, "buffer") }

func (s state) store() string { return filepath.Join(s.dir, "stream") }

// create makes the directories. Only the holder of the lock calls it.
func (s state) create() error {
	for _, dir := range []string{s.dir, s.tokens(), s.buffer()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("create state directory: %w", err)
		}
	}
	return nil
}

// port is the port of the last master here, or 0 if there was none. A file that
// is not ours to understand is as good as none: the port is a convenience, and
// the new one is written over it.
func (s state) port() int {
	b, _ := os.ReadFile(s.address())
	u, err := url.Parse(strings.TrimSpace(string(b)))
	if err != nil {
		return 0
	}
	port, err := strconv.Atoi(u.Port())
	if err != nil || port < 1 || port > 65535 {
		return 0
	}
	return port
}

// announce tells where the server is, from when it listens until the result is closed. Workers that wait
// for it dial again with backoff and read the file each time, so this is all a change of port needs.
func (s state) announce(url string) (io.Closer, error) {
	if err := s.create(); err != nil {
		return nil, err
	}
	if b, err := os.ReadFile(s.address()); err != nil || strings.TrimSpace(string(b)) != url {
		if err := writeFile(s.address(), url+"\n"); err != nil {
			return nil, fmt.Errorf("write server address: %w", err)
		}
	}
	return natsconn.Announce(s.address())
}

// buffer is the buffer file of a worker, alive or dead.
type buffer struct {
	path  string
	info  ring.Info
	stats ring.Stats
}

// buffers are those whose file's name begins so.
func (m *Master) buffers(prefix string) []buffer {
	entries, _ := os.ReadDir(m.state.buffer()) // when it is gone, so are the buffers
	var all []buffer
	for _, e := range entries {
		path := filepath.Join(m.state.buffer(), e.Name())
		if !strings.HasPrefix(e.Name(), prefix) || !strings.HasSuffix(path, ring.Suffix) || !e.Type().IsRegular() {
			continue
		}
		// One that is damaged is for the drainer to judge; one that is gone is empty.
		if info, stats, err := ring.Glance(path); err == nil {
			all = append(all, buffer{path, info, stats})
		}
	}
	return all
}

// writeFile replaces path in one step: a reader sees the old text or the new
// one, never a part.
func writeFile(path, text string) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".new-*") // 0600
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // where it was renamed there is nothing to remove
	_, err = f.WriteString(text)
	// An empty token after a power cut would be taken for a foreign file.
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
