package embedded

import (
	"cmp"
	"context"
	"net/url"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// hubServers reads Config.Hub. The error does not show the password in it.
func hubServers(text string) (urls []*url.URL, err error) {
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		u, err := url.Parse(part)
		if err != nil || !isLeafURL(u) {
			return nil, problem.Problem{
				Setting: "LOGBRAID_HUB", Value: natsconn.Redact(text),
				Reason:  "not the address of a NATS server's leaf node port (in a password, write special characters as %XX)",
				Example: "nats-leaf://user:password@logs.example.com:7422",
			}
		}
		urls = append(urls, u)
	}
	return urls, nil
}

func isLeafURL(u *url.URL) bool {
	return u.Hostname() != "" && (u.Scheme == "nats-leaf" || u.Scheme == "tls")
}

// hubAccount is all that the hub sees of this server: an account of its own, into which the records are copied. Nothing
// that is published there reaches the workers or the collector, or a master with the same names.
const hubAccount = "hub"

// configureLeaf makes the server a leaf node of the hub.
func (s *natsServer) configureLeaf(o *server.Options) {
	o.MaxPayload = server.MAX_PAYLOAD_SIZE // the hub's, unless it was changed: it disconnects a leaf that sends more
	o.Accounts = []*server.Account{server.NewAccount(hubAccount)}
	o.LeafNode.Remotes = []*server.RemoteLeafOpts{{URLs: s.hubURLs, TLS: s.hubURLs[0].Scheme == "tls", LocalAccount: hubAccount}}
}

// exportToHub copies the records into the hub's account.
func (s *natsServer) exportToHub(srv *server.Server) error {
	account, err := srv.LookupAccount(hubAccount)
	if err != nil {
		return err
	}
	records := s.auth.prefix + ".>"
	if err := srv.GlobalAccount().AddStreamExport(records, nil); err != nil {
		return err
	}
	return account.AddStreamImport(srv.GlobalAccount(), records, "")
}

// hubCheckEvery is how often the connection to the hub is checked.
const hubCheckEvery = 5 * time.Second

// watchHub logs when the hub becomes unreachable and when it is back, until ctx ends.
func (l *leader) watchHub(ctx context.Context) {
	tick := time.NewTicker(hubCheckEvery)
	defer tick.Stop()
	outage := outagelog.NewTracker(l.master.cfg.Diagnostics)
	for down := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		wasDown, reason := down, l.server.hubProblem()
		down = reason != ""
		switch {
		case down && !wasDown:
			outage.Logger().WarnContext(outagelog.Warning(),
				"the hub is unreachable: its readers miss new records; the log files are not affected", "reason", reason)
		case wasDown && !down:
			outage.End("reconnected to the hub")
		}
	}
}

// hubProblem returns why the server is not connected to the hub, or "".
func (s *natsServer) hubProblem() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.srv.NumLeafNodes() > 0 {
		return ""
	}
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	return cmp.Or(s.log.hubError, "not connected")
}
