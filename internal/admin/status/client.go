package status

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
)

var (
	// ErrNotRunning is returned when no collector responds and none holds the log directory's lock.
	ErrNotRunning = errors.New("no collector is running")
	// ErrNoSocket is returned when a collector holds the log directory's lock but does not respond on its socket.
	ErrNoSocket = errors.New("a collector is running, but has no socket here")
)

// A responseError is a response with a status other than 200.
type responseError struct {
	status int
	body   string
}

func (e *responseError) Error() string { return e.body }

// IsNotFound reports whether err is the response of a collector that has no such route.
func IsNotFound(err error) bool {
	e, ok := errors.AsType[*responseError](err)
	return ok && e.status == http.StatusNotFound
}

// IsStandbyError reports whether a standby has refused a request that only the active collector can answer.
func IsStandbyError(err error) bool {
	e, ok := errors.AsType[*responseError](err)
	return ok && e.status == http.StatusMisdirectedRequest
}

// A Target identifies a collector, by its log directory on this machine or by its HTTP address.
type Target struct {
	Dir     string // used when Address is empty
	Address string // host:port
}

// Stats fetches the collector's stats.
func (t Target) Stats(ctx context.Context) (Report, error) {
	var r Report
	body, err := t.get(ctx, "/stats")
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(body, &r); err != nil {
		return r, fmt.Errorf("read stats of %s: %w", t, err)
	}
	return r, nil
}

// Health returns nil if the collector is healthy, and otherwise the reason that it gives.
func (t Target) Health(ctx context.Context) error {
	_, err := t.get(ctx, "/readyz")
	return err
}

func (t Target) String() string {
	if t.Address != "" {
		return t.Address
	}
	return t.Dir
}

// ChangeLevels asks a collector on this machine to change its workers' levels. See [collector.Collector.ChangeLevels].
func (t Target) ChangeLevels(ctx context.Context, change collector.LevelChange) error {
	body, err := json.Marshal(change)
	if err == nil {
		_, err = t.do(ctx, http.MethodPost, "/levels", body)
	}
	return err
}

func (t Target) get(ctx context.Context, path string) ([]byte, error) {
	return t.do(ctx, http.MethodGet, path, nil)
}

func (t Target) do(ctx context.Context, method, path string, payload []byte) ([]byte, error) {
	transport := &http.Transport{DisableKeepAlives: true}
	host := t.Address
	if host == "" {
		host = "collector" // arbitrary: DialContext ignores it
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, t.Dir) }
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+host+path, bytes.NewReader(payload))
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", t, err)
	}
	resp, err := (&http.Client{Transport: transport}).Do(req)
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) || platform.IsConnRefused(err) {
			return nil, t.unreachableError()
		}
		return nil, fmt.Errorf("ask %s: %w", t, err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 256<<20))
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", t, err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, &responseError{resp.StatusCode, strings.TrimSpace(string(body))}
	}
	return body, nil
}

// unreachableError returns ErrNoSocket if the directory's lock shows that a collector is running, and otherwise
// ErrNotRunning.
func (t Target) unreachableError() error {
	if t.Address == "" {
		if holder, held := filesystem.ReadLockHolder(layout.StatePath(t.Dir, layout.LockFile)); held {
			return fmt.Errorf("%w: %s is held by %s. Ask on that host; if this is it, the collector is starting or stopping, "+
				"or the file system has no Unix sockets", ErrNoSocket, t, holder)
		}
	}
	return fmt.Errorf("%w on %s", ErrNotRunning, t)
}

func dial(ctx context.Context, dir string) (net.Conn, error) {
	// On Windows, dialing a missing socket returns various errors, so check for it first.
	if _, err := os.Lstat(layout.StatePath(dir, layout.SocketFile)); errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	short, done, err := shortSocketDir(stateDir(dir))
	if err != nil {
		return nil, err
	}
	defer done()
	var d net.Dialer
	return d.DialContext(ctx, "unix", filepath.Join(short, socketName))
}

// Call posts a request as JSON to a route of the control socket, and decodes the reply into response.
func (t Target) Call(ctx context.Context, path string, request, response any) error {
	body, err := json.Marshal(request)
	if err == nil {
		body, err = t.do(ctx, http.MethodPost, path, body)
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, response); err != nil {
		return fmt.Errorf("read answer of %s: %w", t, err)
	}
	return nil
}
