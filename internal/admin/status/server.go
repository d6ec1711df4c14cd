package status

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
)

// Mux serves the report at GET /stats and /metrics. It also serves two probes that respond with 200 or 503: GET /livez fails
// if the process should be restarted, and GET /readyz if the collector cannot do its work. ready is false while the
// collector is starting.
func Mux(report func() (r Report, ready bool)) *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /stats", func(w http.ResponseWriter, _ *http.Request) {
		r, ready := report()
		if !ready {
			http.Error(w, errStarting.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(r) // fails only if the client has disconnected
	})
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		r, ready := report()
		writeReadinessMetrics(w, !ready, ready && r.Health() == nil)
		if ready {
			r.writeMetrics(w)
		}
	})
	probe := func(path string, check func(Report) error, starting error) {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			r, ready := report()
			err := starting
			if ready {
				err = check(r)
			}
			if err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
			fmt.Fprintln(w, "ok")
		})
	}
	probe("/livez", Report.Liveness, nil)
	probe("/readyz", Report.Health, errStarting)
	probe("/healthz", Report.Health, errStarting) // the first release's name for /readyz
	return mux
}

// AddControlRoutes adds the routes that change state or expose a program's data. Only the socket of a log directory serves them,
// because anyone who can use it can read the log anyway.
func AddControlRoutes(mux *http.ServeMux, c *collector.Collector) {
	mux.HandleFunc("POST /tasks", func(w http.ResponseWriter, r *http.Request) {
		var limit int
		if err := json.NewDecoder(r.Body).Decode(&limit); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		list, err := c.Tasks(r.Context(), limit)
		if err != nil && c.Summary().Role == collector.RoleStandby {
			http.Error(w, err.Error(), http.StatusMisdirectedRequest)
			return
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(list) // fails only if the client has disconnected
	})
	mux.HandleFunc("POST /levels", func(w http.ResponseWriter, r *http.Request) {
		var change collector.LevelChange
		err := json.NewDecoder(r.Body).Decode(&change)
		if err == nil {
			_, err = c.ChangeLevels(change)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	})
}

var errStarting = errors.New("the collector is starting")

// A Server serves one listener from Serve to Close.
type Server struct {
	http *http.Server
	done chan struct{}
}

// Serve serves h on l in the background, and takes ownership of l.
func Serve(l net.Listener, h http.Handler) *Server {
	s := &Server{
		http: &http.Server{Handler: h, ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 10 * time.Second, IdleTimeout: time.Minute},
		done: make(chan struct{}),
	}
	go func() {
		defer close(s.done)
		_ = s.http.Serve(l) // returns at Close; other listener errors are not recoverable
	}()
	return s
}

// Close closes the listener and every connection.
func (s *Server) Close() error {
	err := s.http.Close()
	<-s.done
	return err
}

// socketName is the socket's name in the state directory of a log directory.
const socketName = layout.SocketFile

// stateDir returns a log directory's state directory, which internal/store/logdir creates.
func stateDir(dir string) string { return filepath.Join(dir, layout.StateDir) }

// Listen creates the socket of a log directory. The caller must hold the directory's lock. An existing socket then belongs
// to a dead collector, and is replaced.
func Listen(dir string) (net.Listener, error) {
	short, done, err := shortSocketDir(stateDir(dir))
	if err != nil {
		return nil, fmt.Errorf("listen for status: %w", err)
	}
	path := filepath.Join(short, socketName)
	if err := os.Remove(path); err != nil && !os.IsNotExist(err) {
		done()
		return nil, fmt.Errorf("listen for status: %w", err)
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		done()
		return nil, fmt.Errorf("listen for status: %w", err)
	}
	// Do not unlink on close: by then the path may be gone, or be a successor's socket. Package logdir removes the socket
	// while it still holds the lock. After a crash the socket stays, and clients treat it like a missing one.
	l.SetUnlinkOnClose(false)
	err = os.Chmod(path, 0o600)
	done()
	if err != nil {
		_ = l.Close()
		return nil, fmt.Errorf("listen for status: %w", err)
	}
	return l, nil
}

// maxSocketDirLen is the longest directory path that fits a socket address. It is the smallest sun_path of the supported
// systems (darwin: 104 bytes with the NUL), minus the socket's name and a slash.
const maxSocketDirLen = 103 - len(socketName) - 1

// shortSocketDir returns a path to dir that is short enough for a socket address: dir itself, or a symbolic link to it that done
// removes.
func shortSocketDir(dir string) (short string, done func(), err error) {
	if len(dir) <= maxSocketDirLen {
		return dir, func() {}, nil
	}
	abs, err := filepath.Abs(dir)
	if err != nil {
		return "", nil, err
	}
	tmp, err := os.MkdirTemp("", "lb")
	if err != nil {
		return "", nil, err
	}
	link := filepath.Join(tmp, "d")
	if err := os.Symlink(abs, link); err != nil {
		_ = os.Remove(tmp)
		return "", nil, err
	}
	return link, func() { _ = os.Remove(link); _ = os.Remove(tmp) }, nil
}
