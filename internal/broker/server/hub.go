package server

import (
	"cmp"

	natsd "github.com/nats-io/nats-server/v2/server"
)

// hubAccount is all that the hub sees of this server: an account of its own, into which the records are copied. Nothing
// that is published there reaches the workers or the collector, or a master with the same names.
const hubAccount = "hub"

// configureLeaf makes the server a leaf node of the hub.
func (s *Server) configureLeaf(o *natsd.Options) {
	o.MaxPayload = natsd.MAX_PAYLOAD_SIZE // the hub's, unless it was changed: it disconnects a leaf that sends more
	o.Accounts = []*natsd.Account{natsd.NewAccount(hubAccount)}
	urls := s.opts.HubURLs
	o.LeafNode.Remotes = []*natsd.RemoteLeafOpts{{URLs: urls, TLS: urls[0].Scheme == "tls", LocalAccount: hubAccount}}
}

// exportToHub copies the records into the hub's account.
func (s *Server) exportToHub(srv *natsd.Server) error {
	account, err := srv.LookupAccount(hubAccount)
	if err != nil {
		return err
	}
	records := s.opts.Prefix + ".>"
	if err := srv.GlobalAccount().AddStreamExport(records, nil); err != nil {
		return err
	}
	return account.AddStreamImport(srv.GlobalAccount(), records, "")
}

// HubProblem returns why the server is not connected to the hub, or "".
func (s *Server) HubProblem() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.srv.NumLeafNodes() > 0 {
		return ""
	}
	return cmp.Or(s.log.lastHubError(), "not connected")
}
