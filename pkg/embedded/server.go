package embedded

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

const (
	// loopback is where the server listens unless Config.Listen names a host.
	loopback = "127.0.0.1"

	// maxPayload bounds one message. A batch is at most 1 MiB by default, a single
	// record may be as long as a batch; 8 MiB is where nats-server itself begins
	// to warn, and leaves room for users who raise both.
	maxPayload = server.MAX_PAYLOAD_MAX_SIZE

	// maxPendingBytes is what the server holds for one slow reader before it disconnects it.
	// The collector is that reader, and every publisher may have one batch in flight:
	// 1,000 publishers with 256 KiB each are 250 MiB, so the server's own 64 MiB
	// would disconnect the collector exactly when it is busy.
	maxPendingBytes = 512 << 20

	// readyTimeout is how long the server may take to listen. It needs about
	// 10 ms; the rest is for a machine that is swapping.
	readyTimeout = 10 * time.Second

	// writeDeadline is how long the server waits for a reader that reads nothing, such as
	// an analyst's program that was stopped, before it disconnects it. Until then its
	// messages queue in the master's memory; nats-server's own 10 s are for readers far away.
	writeDeadline = 2 * time.Second

	// syncInterval is how much of the stream a power cut may lose. NATS's default is two minutes.
	syncInterval = time.Second
)

// natsServer is the nats-server inside the master: one port, no monitoring, no
// websockets, no cluster, no signal handlers, and no output of its own.
//
// The first connection from this process starts it. That is the collector's, which holds
// the lock on the log directory by then: two servers on one store would give the same seq to
// different messages.
type natsServer struct {
	host           string // of Config.Listen; "": loopback, and no other machine can join
	port           int    // to listen on, 0 for a free one; after the start, the one that it listens on
	anyPortIfTaken bool   // take a free port when port is taken
	inheritsPort   bool   // from a leader that may still be stopping
	auth           *auth
	hubURLs        []*url.URL
	storeDir       string // directory of the stream's store; "" in direct delivery
	syncAlways     bool   // sync each message before it is acknowledged
	publishAddress func(at *net.TCPAddr, url string) (io.Closer, error)
	onStartError   func(error) // called with the reason when the first start fails

	mu          sync.Mutex // held while the server is started, so that connections wait for it
	srv         *server.Server
	log         *serverLog
	addressLock io.Closer // as long as it is open, workers trust the server on the port to be ours
	err         error     // why the first start failed
}

// InProcessConn implements nats.InProcessConnProvider.
func (s *natsServer) InProcessConn() (net.Conn, error) {
	if err := s.start(); err != nil {
		return nil, err
	}
	return s.instance().InProcessConn()
}

// start starts the server unless that was done before, or has failed.
func (s *natsServer) start() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.srv == nil && s.err == nil {
		if s.inheritsPort {
			s.awaitPort()
		}
		s.err = s.startLocked()
		if s.err != nil {
			s.onStartError(s.err)
		}
	}
	return s.err
}

// instance returns the current or most recent server.
func (s *natsServer) instance() *server.Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.srv
}

func (s *natsServer) url() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.urlLocked()
}

func (s *natsServer) urlLocked() string {
	host := loopback
	if at := s.auth.listenAddr.Load(); at != nil && !at.IP.IsUnspecified() {
		host = at.IP.String()
	}
	return "nats://" + net.JoinHostPort(host, strconv.Itoa(s.port))
}

// restart starts a new server on the same port and store. Clients reconnect to it.
func (s *natsServer) restart() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopLocked()
	return s.startLocked()
}

// stop ends every connection and returns when the port is free again.
func (s *natsServer) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopLocked()
}

func (s *natsServer) stopLocked() {
	if s.addressLock != nil { // before the port is free, and another program can take it
		_ = s.addressLock.Close()
		s.addressLock = nil
	}
	if s.srv != nil {
		stopServer(s.srv)
	}
	if s.storeDir != "" { // the server creates its files itself
		filesystem.ChownTree(filepath.Dir(s.storeDir))
	}
}

func stopServer(srv *server.Server) {
	srv.Shutdown()
	srv.WaitForShutdown()
}

func (s *natsServer) startLocked() error {
	srv, err := s.startOnPort(cmp.Or(s.port, server.RANDOM_PORT))
	if err != nil && s.anyPortIfTaken && s.portInUse() {
		srv, err = s.startOnPort(server.RANDOM_PORT)
	}
	if err != nil {
		return err
	}
	addr, ok := srv.Addr().(*net.TCPAddr)
	if !ok {
		stopServer(srv)
		return errors.New("start nats server: it listens on no TCP address")
	}
	s.srv = srv
	s.port = addr.Port
	s.anyPortIfTaken = false
	s.auth.listenAddr.Store(addr)
	s.addressLock, err = s.publishAddress(addr, s.urlLocked())
	if err != nil {
		s.stopLocked()
	}
	return err
}

// awaitPort gives the last leader time to free the port, which it does after it has released its locks. Copies of the join
// token name that port.
func (s *natsServer) awaitPort() {
	for began := time.Now(); s.portInUse() && time.Since(began) < portBusyTimeout; {
		time.Sleep(lockPollEvery)
	}
}

// portInUse reports whether another program holds the port. A server that fails to listen gives its reason only as text.
func (s *natsServer) portInUse() bool {
	l, err := net.Listen("tcp", net.JoinHostPort(cmp.Or(s.host, loopback), strconv.Itoa(s.port)))
	if err != nil {
		return true
	}
	_ = l.Close()
	return false
}

func (s *natsServer) startOnPort(port int) (*server.Server, error) {
	o := server.Options{
		Host:          cmp.Or(s.host, loopback),
		Port:          port,
		NoSigs:        true,
		MaxPayload:    maxPayload,
		MaxPending:    maxPendingBytes,
		WriteDeadline: writeDeadline,
		// A reader that is behind by three quarters of maxPendingBytes misses messages, by which an
		// analyst notices its gaps and a publisher that it must send again. The other choice is to
		// hold up every publisher for the slowest reader's sake.
		NoFastProducerStall:        true,
		CustomClientAuthentication: s.auth,

		JetStream: s.storeDir != "",
		StoreDir:  s.storeDir,
		// The stream has a limit of its own, LOGBRAID_STREAM_MAX_BYTES. The server's default, what is
		// free on the disk now, would refuse a stream for which the disk has room later.
		JetStreamMaxStore: math.MaxInt64 / 4,
		SyncAlways:        s.syncAlways,
		SyncInterval:      syncInterval,
	}
	if len(s.hubURLs) > 0 {
		s.configureLeaf(&o)
	}
	if s.host != "" {
		if err := s.enableJoinTLS(&o); err != nil {
			return nil, err
		}
	}
	srv, err := server.NewServer(&o)
	if err != nil {
		return nil, fmt.Errorf("create nats server: %w", err)
	}
	for _, earlier := range s.auth.oldPrefixes {
		if err := srv.GlobalAccount().AddMapping(earlier+".*.*", s.auth.prefix+".$1.$2"); err != nil {
			return nil, fmt.Errorf("accept records under prefix %q: %w", earlier, err)
		}
	}
	if len(s.hubURLs) > 0 {
		if err := s.exportToHub(srv); err != nil {
			return nil, fmt.Errorf("export records to the hub: %w", err)
		}
	}
	// Start returns nothing and calls Fatalf when it fails; the stock logger
	// would end the process there. Ours keeps the reason.
	reasons := &serverLog{}
	s.log = reasons
	srv.SetLoggerV2(reasons, false, false, false)
	srv.Start()
	reason := reasons.fatalMessage()
	if reason == "" && !srv.ReadyForConnections(readyTimeout) {
		reason = reasons.fatalMessage()
		if reason == "" {
			reason = fmt.Sprintf("not ready after %s", readyTimeout)
		}
	}
	// With accounts the server leaves it to each of them whether it has streams.
	if reason == "" && s.storeDir != "" && len(s.hubURLs) > 0 {
		if err := srv.GlobalAccount().EnableJetStream(nil, nil); err != nil {
			reason = err.Error()
		}
	}
	if reason != "" {
		stopServer(srv)
		return nil, fmt.Errorf("start nats server: %s", reason)
	}
	return srv, nil
}

// serverLog is the nats-server's logger. It prints nothing: a library must not, and the server's messages about its
// clients mean nothing to our users. It keeps the first fatal error, and the last error about the hub, which the server
// reports in no other way.
type serverLog struct {
	mu         sync.Mutex
	firstFatal string
	hubError   string
}

func (l *serverLog) Fatalf(format string, v ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.firstFatal == "" {
		l.firstFatal = strings.TrimSpace(fmt.Sprintf(format, v...))
	}
}

func (l *serverLog) fatalMessage() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.firstFatal
}

func (l *serverLog) Errorf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	if !strings.Contains(strings.ToLower(text), "leafnode") {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hubError = text
}

func (l *serverLog) Noticef(string, ...any) {}
func (l *serverLog) Warnf(string, ...any)   {}
func (l *serverLog) Debugf(string, ...any)  {}
func (l *serverLog) Tracef(string, ...any)  {}
