//go:build integration

// Package operator changes a NATS server under a worker, a collector, its OTLP input and consumers, and undoes the change. All
// must go on without a restart. A single server runs in virtual time. What needs sockets runs in real time.
//
//	site_test.go     the servers and their configuration
//	conn_test.go     an in-process connection that buffers as a socket does
//	parties_test.go  the clients, and what each has received
//	changes_test.go  the table of changes
//	limits_test.go   roles that stay narrow, and message sizes
//	readers_test.go  what a stream reader regains with its role
//	sockets_test.go  three servers, a leaf node, TLS and the probes
package operator

import (
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats-server/v2/server/ats"

	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) {
	ats.Register() // JetStream's clock has a global channel, so it must run outside the bubbles
	hermetic.Run(m.Run)
}

// A setup is the part of the servers' configuration that an operator changes.
type setup struct {
	roles         map[string]string // by user
	password      string
	serverOptions string
	accountLimits string
	jetStream     bool
	accountStores bool   // the account may use JetStream
	trust         string // replaces the accounts
}

func shippedSetup(t *testing.T) setup {
	conf := testutil.ReadFile(t, "../../deploy/nats/nats.conf")
	roles := map[string]string{"otlp": `{publish: "logs.>", subscribe: "_INBOX.otlp.>"}`}
	for _, user := range []string{"collector", "analyst", "w1"} {
		roles[user] = regexp.MustCompile(`(?msi)^` + user + ` = (\{.*?^\})`).FindStringSubmatch(conf)[1]
	}
	return setup{roles: roles, password: "pw", jetStream: true, accountStores: true}
}

func (c setup) with(edit func(*setup)) setup {
	c.roles = maps.Clone(c.roles)
	edit(&c)
	return c
}

func (c *setup) replaceInRoles(oldAndNew ...string) {
	for user, role := range c.roles {
		c.roles[user] = strings.NewReplacer(oldAndNew...).Replace(role)
	}
}

func (c setup) accounts() string {
	if c.trust != "" {
		return c.trust
	}
	users := "{user: operator, password: pw}\n"
	for user, role := range c.roles {
		users += fmt.Sprintf("{user: %s, password: %s, permissions: %s}\n", user, c.password, role)
	}
	return fmt.Sprintf("accounts {A {jetstream: %t\nlimits {%s}\nusers: [%s]}}", c.accountStores, c.accountLimits, users)
}

// A node is one server, across its restarts. It is also that server's logger.
type node struct {
	name    string
	port    int    // 0: in process
	options string // its own part of the configuration
	isLeaf  bool

	server     atomic.Pointer[server.Server]
	dials      atomic.Int64 // in process
	conns      sync.Map     // the set of those connections
	violations atomic.Int64
}

func (n *node) InProcessConn() (net.Conn, error) {
	s := n.server.Load()
	if s == nil {
		return nil, syscall.ECONNREFUSED
	}
	n.dials.Add(1)
	conn, err := s.InProcessConn()
	if err != nil {
		return nil, err
	}
	n.conns.Store(conn, true)
	return newBufferedConn(conn), nil
}

func (n *node) Errorf(format string, args ...any) {
	if strings.Contains(fmt.Sprintf(format, args...), "Violation") {
		n.violations.Add(1)
	}
}

func (*node) Noticef(string, ...any) {}
func (*node) Warnf(string, ...any)   {}
func (*node) Fatalf(string, ...any)  {}
func (*node) Debugf(string, ...any)  {}
func (*node) Tracef(string, ...any)  {}

func (n *node) stop() {
	if s := n.server.Swap(nil); s != nil {
		if n.port == 0 {
			n.cutConnections()
		}
		s.Shutdown()
		s.WaitForShutdown()
	}
}

// cutConnections leaves a server in virtual time without requests. Its shutdown sleeps under a mutex, and a request that waited for
// that would stop the clock.
func (n *node) cutConnections() {
	synctest.Wait()
	for conn := range n.conns.Range {
		_ = conn.(net.Conn).Close()
	}
	synctest.Wait()
}

// A site is the servers and clients of one test.
type site struct {
	*testing.T
	delivery string
	dir      string
	nodes    []*node
	right    setup
	client   func(*natsserver.Config) // modifies each client's settings; may be nil
	parties
}

func newSite(t *testing.T, delivery string, nodes ...*node) *site {
	s := &site{T: t, delivery: delivery, dir: t.TempDir(), nodes: nodes, right: shippedSetup(t)}
	s.writeFile("password", s.right.password)
	return s
}

// simulate runs a scenario with one server in virtual time. The scenario starts the site.
func simulate(t *testing.T, delivery string, scenario func(*site)) {
	emptyTimerPool()
	defer emptyTimerPool()
	now := time.Now()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(now))                       // files have the real time
		t.Cleanup(func() { time.Sleep(5 * time.Minute) }) // for goroutines that wait for a timer
		scenario(newSite(t, delivery, &node{name: "single"}))
	})
}

// emptyTimerPool drops the timers that nats.go keeps, since none may enter or leave a bubble.
func emptyTimerPool() {
	runtime.GC()
	runtime.GC()
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

func (s *site) writeFile(name, text string) string {
	testutil.Must(s, os.Rename(testutil.WriteFile(s, s.path("new"), text), s.path(name)))
	return s.path(name)
}

func (s *site) serverOptions(n *node, c setup) *server.Options {
	lines := []string{"server_name: " + n.name, n.options, c.serverOptions, c.accounts()}
	if c.jetStream && s.delivery == "stream" && !n.isLeaf {
		lines = append(lines, fmt.Sprintf("jetstream {store_dir: %q, max_file_store: 1TB, max_memory_store: 1GB}", s.path(n.name)))
	}
	o, err := server.ProcessConfigFile(s.writeFile(n.name+".conf", strings.Join(lines, "\n")))
	testutil.Must(s, err)
	o.Host, o.Port = "127.0.0.1", n.port
	o.DontListen = n.port == 0
	o.NoSigs = true
	o.NoLog = true
	return o
}

func (s *site) startNode(n *node, c setup) {
	started, err := server.NewServer(s.serverOptions(n, c))
	testutil.Must(s, err)
	started.SetLogger(n, false, false)
	started.Start()
	if !started.ReadyForConnections(testutil.Timeout) {
		s.Fatalf("server %s does not start", n.name)
	}
	n.server.Store(started)
}

func (s *site) stopServers() {
	for _, n := range s.nodes {
		n.stop()
	}
}

func (s *site) restart(c setup) {
	s.stopServers()
	for _, n := range s.nodes {
		s.startNode(n, c)
	}
}

func (s *site) reload(c setup) {
	if s.isVirtual() {
		synctest.Wait() // as in cutConnections
	}
	for _, n := range s.nodes {
		testutil.Must(s, n.server.Load().ReloadOptions(s.serverOptions(n, c)))
	}
}

func (s *site) isVirtual() bool { return s.nodes[0].port == 0 }

// login returns a user's settings. The collector uses the first server, the worker the second, and consumers the third.
func (s *site) login(user string) natsserver.Config {
	c := natsserver.Config{User: user, PasswordFile: s.path("password"), Inbox: "_INBOX." + user}
	n := s.nodes[map[string]int{"w1": 1, "analyst": 2}[user]%len(s.nodes)]
	if s.isVirtual() {
		c.InProcess = n
	} else {
		c.URL = fmt.Sprint("nats://127.0.0.1:", n.port)
	}
	if s.client != nil {
		s.client(&c)
	}
	return c
}
