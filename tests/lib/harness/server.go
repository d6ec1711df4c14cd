//go:build unix

package harness

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
)

// A ServerSpec describes an external nats-server process.
type ServerSpec struct {
	Port   int      // 0: a free one
	Store  string   // directory of JetStream's store, kept over Kill and Restart; "": no JetStream
	Config string   // the text of a configuration file; "": none
	Args   []string // further arguments, as on nats-server's command line
}

// A Server is a nats-server in a child process. It has the version in go.mod, and parses its command line as the real binary
// does. It keeps its port across Kill and Restart.
type Server struct {
	*Process
	Port int
	URL  string
}

// StartServer starts a nats-server and waits until it accepts connections.
func StartServer(t testing.TB, spec ServerSpec, options ...Option) *Server {
	t.Helper()
	if spec.Port == 0 {
		spec.Port = freeport.Get(t)
	}
	if spec.Config != "" {
		file := filepath.Join(t.TempDir(), "nats.conf")
		if err := os.WriteFile(file, []byte(spec.Config), 0o600); err != nil {
			t.Fatal(err)
		}
		spec.Args = append(spec.Args, "-c", file)
	}
	p := Start(t, applyOptions(Command{Name: "nats-server", Role: "server", Spec: spec}, options))
	p.WaitReady(nil)
	return &Server{Process: p, Port: spec.Port, URL: fmt.Sprintf("nats://127.0.0.1:%d", spec.Port)}
}

// Restart starts the server again on its port and waits until it accepts connections.
func (b *Server) Restart() {
	b.t.Helper()
	b.Process.Relaunch()
	b.WaitReady(nil)
}

// Addr returns host:port, for a Proxy.
func (b *Server) Addr() string { return fmt.Sprintf("127.0.0.1:%d", b.Port) }

// Connect returns a plain NATS connection without credentials, which the default configuration does not restrict.
func (b *Server) Connect() *nats.Conn {
	b.t.Helper()
	return natsclient.Connect(b.t, b.URL)
}

func serverMain(r *Role) error {
	var spec ServerSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	args := append([]string{"-a", "127.0.0.1", "-p", strconv.Itoa(spec.Port)}, spec.Args...)
	if spec.Store != "" {
		args = append(args, "-js", "-sd", spec.Store)
	}
	noop := func() {}
	options, err := server.ConfigureOptions(flag.NewFlagSet("nats-server", flag.ContinueOnError), args, noop, noop, noop)
	if err != nil {
		return fmt.Errorf("configure nats-server: %w", err)
	}
	s, err := server.NewServer(options)
	if err != nil {
		return fmt.Errorf("create nats-server: %w", err)
	}
	s.ConfigureLogger()
	s.Start()
	if !s.ReadyForConnections(30 * time.Second) {
		return errors.New("nats-server takes no connections")
	}
	r.Ready(nil)
	<-r.Stopped()
	s.Shutdown()
	s.WaitForShutdown()
	return nil
}
