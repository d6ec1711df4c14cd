package server

import (
	"cmp"
	"crypto/tls"
	"io"
	"math"
	"net"
	"net/url"
	"time"

	natsd "github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/broker/join"
)

const (
	// Loopback is where the server listens unless Options.Host is set.
	Loopback = "127.0.0.1"

	// maxPayload bounds one message. A batch is at most 1 MiB by default, a single
	// record may be as long as a batch; 8 MiB is where nats-server itself begins
	// to warn, and leaves room for users who raise both.
	maxPayload = natsd.MAX_PAYLOAD_MAX_SIZE

	// maxPendingBytes is what the server holds for one slow reader before it disconnects it.
	// The collector is that reader, and every publisher may have one batch in flight:
	// 1,000 publishers with 256 KiB each are 250 MiB, so the server's own 64 MiB
	// would disconnect the collector exactly when it is busy.
	maxPendingBytes = 512 << 20

	// writeDeadline is how long the server waits for a reader that reads nothing, such as
	// an analyst's program that was stopped, before it disconnects it. Until then its
	// messages queue in the master's memory; nats-server's own 10 s are for readers far away.
	writeDeadline = 2 * time.Second

	// syncInterval is how much of the stream a power cut may lose. NATS's default is two minutes.
	syncInterval = time.Second
)

// Options configures a [Server]. Prefix and Tokens are required, as are the three functions.
type Options struct {
	// Host is the host to listen on. If it is set, other machines can join over TLS. "" means Loopback, without TLS.
	Host string
	// Port is the port to listen on; 0 means a free one.
	Port int
	// AnyPortIfTaken makes the first start take a free port if Port is in use.
	AnyPortIfTaken bool
	// PortWait is how long the first start waits for Port to become free; 0 means that it does not wait.
	PortWait time.Duration

	// Prefix is the prefix of the subjects of records.
	Prefix string
	// OldPrefixes are the prefixes that workers of earlier masters still use. Their records are mapped to Prefix.
	OldPrefixes []string
	// HubURLs are the leaf node addresses of a hub, which gets a copy of the records. Empty means no hub.
	HubURLs []*url.URL

	// Stream is the name of the stream that readers may read; "" in direct delivery.
	Stream string
	// StoreDir is the directory of JetStream's store; "" turns JetStream off.
	StoreDir string
	// SyncAlways makes JetStream sync each message before it is acknowledged.
	SyncAlways bool

	// Tokens authenticates workers and readers on this machine.
	Tokens *Tokens
	// Keys has the TLS certificate, and authenticates the holders of join tokens.
	Keys join.KeyStore

	// PublishAddress is called whenever the server has begun to listen. Its result is closed before the port is freed.
	// It runs under the server's lock, so it must not call the server.
	PublishAddress func(at *net.TCPAddr, url string) (io.Closer, error)
	// OnStartError is called with the reason if the first start fails. It must not call the server either.
	OnStartError func(error)
	// OnConnect is called with the name of each authenticated local worker, before it can publish. Calls are concurrent.
	OnConnect func(worker string)
}

func (o *Options) listenHost() string { return cmp.Or(o.Host, Loopback) }
func (o *Options) hasHub() bool       { return len(o.HubURLs) > 0 }

// natsOptions returns the options of a nats-server that listens on port.
func (s *Server) natsOptions(port int) (*natsd.Options, error) {
	o := &natsd.Options{
		Host:          s.opts.listenHost(),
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

		JetStream: s.opts.StoreDir != "",
		StoreDir:  s.opts.StoreDir,
		// The stream has a limit of its own, LOGBRAID_STREAM_MAX_BYTES. The server's default, what is
		// free on the disk now, would refuse a stream for which the disk has room later.
		JetStreamMaxStore: math.MaxInt64 / 4,
		SyncAlways:        s.opts.SyncAlways,
		SyncInterval:      syncInterval,
	}
	if s.opts.hasHub() {
		s.configureLeaf(o)
	}
	if s.opts.Host != "" {
		if err := s.enableJoinTLS(o); err != nil {
			return nil, err
		}
	}
	return o, nil
}

// enableJoinTLS adds TLS to the server's one port. Workers of this machine continue without it, which costs them nothing;
// Check refuses such a connection from elsewhere.
func (s *Server) enableJoinTLS(o *natsd.Options) error {
	cert, err := s.opts.Keys.EnsureCertificate()
	o.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{cert}}
	o.AllowNonTLS = true
	// In seconds. A whole cluster job may connect at once.
	o.TLSTimeout = 10
	o.AuthTimeout = 12
	return err
}
