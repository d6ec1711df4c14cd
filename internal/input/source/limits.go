package source

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/config/settings"
)

// A setupError names a setting to change, ours or the server's. Retrying does not help.
type setupError struct{ error }

func refusef(format string, args ...any) error { return setupError{fmt.Errorf(format, args...)} }

func (e setupError) Unwrap() error { return e.error }

// JetStream's error codes, from nats-server's errors.json.
const (
	accountExhausted = 10002
	noPeers          = 10005
	unavailable      = 10008
	tooManyConsumers = 10026
	tooManyStreams   = 10027
	noStorage        = 10047
	subjectsTaken    = 10065
	notClustered     = 10074
	noTier           = 10120
	streamTooLarge   = 10122
)

func apiCode(err error) jetstream.ErrorCode {
	if api, ok := errors.AsType[*jetstream.APIError](err); ok {
		return api.ErrorCode
	}
	return 0
}

func noJetStream(err error) bool {
	return errors.Is(err, nats.ErrNoResponders) || errors.Is(err, jetstream.ErrJetStreamNotEnabled) || errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount)
}

// consumersNeeded is how many consumers a collector uses: its mark, the reader, and one that checks a message before a purge.
const consumersNeeded = 3

// explain adds the remedy to a JetStream error about a stream.
func explain(err error, c jetstream.StreamConfig) error {
	switch code := apiCode(err); {
	case noJetStream(err): // not final: a leaf node may not have reached its hub yet
		return fmt.Errorf("%w: stream delivery needs a NATS server with JetStream (nats-server -js), or behind a leaf node its domain "+
			"(LOGBRAID_NATS_DOMAIN); or set LOGBRAID_DELIVERY=direct", err)
	case code == subjectsTaken:
		return overlapError(c)
	case code == noStorage, code == accountExhausted, code == streamTooLarge, code == noPeers && strings.Contains(err.Error(), "insufficient storage"):
		return refusef("JetStream cannot reserve %s for stream %s: lower LOGBRAID_STREAM_MAX_BYTES, or raise max_file of the server or account: %w",
			settings.Size(c.MaxBytes), c.Name, err)
	case code == tooManyStreams:
		return refusef("raise max_streams of the NATS account: %w", err)
	case code == notClustered, code == noTier:
		return refusef("this server or account does not support streams with %d replicas: change LOGBRAID_STREAM_REPLICAS: %w", max(c.Replicas, 1), err)
	case code == noPeers:
		return fmt.Errorf("too few servers are up for LOGBRAID_STREAM_REPLICAS=%d: %w", max(c.Replicas, 1), err)
	case code == unavailable:
		return fmt.Errorf("the JetStream cluster has no leader; a majority of its servers must be up: %w", err)
	case code == tooManyConsumers: // not final: those of a killed collector expire
		return fmt.Errorf("raise max_consumers of the account or stream: each collector needs %d, each reader 1: %w", consumersNeeded, err)
	}
	return err
}

func overlapError(c jetstream.StreamConfig) error {
	return &RefusedError{Stream: c.Name, Reason: "another stream's subjects overlap " + strings.Join(c.Subjects, " "),
		Do: "assign each app to one collector (LOGBRAID_APPS); or start the other stream's collector once with LOGBRAID_DELIVERY=direct, which reads and closes it"}
}

// oldServer reports whether JetStream is older than 2.10, which added the metadata that marks need. The version of a remote
// domain is not known.
func (s *Stream) oldServer() bool {
	var major, minor int
	_, err := fmt.Sscanf(s.nc.ConnectedServerVersion(), "%d.%d", &major, &minor)
	old := err == nil && major == 2 && minor < 10
	return old && (s.Domain == "" || s.Domain == s.nc.ConnectedDomain())
}

// checkServer refuses a server or an account on which a stream would acknowledge records and not deliver them.
// It creates nothing.
func (s *Stream) checkServer(ctx context.Context) error {
	if s.oldServer() {
		return refusef("stream delivery needs nats-server 2.10 or later, and this is %s: upgrade it, or set LOGBRAID_DELIVERY=direct", s.nc.ConnectedServerVersion())
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	account, err := s.js.AccountInfo(ctx)
	if err != nil {
		return nil // not every role may query the account; a limit is then detected when it is reached
	}
	tier, ok := account.Tiers["R"+strconv.Itoa(max(s.Replicas, 1))]
	if !ok {
		tier = account.Tier
	}
	if most := tier.Limits.MaxConsumers; most > 0 && most < consumersNeeded {
		return refusef("the NATS account allows %d consumers and a collector needs %d: raise max_consumers, or set LOGBRAID_DELIVERY=direct", most, consumersNeeded)
	}
	return nil
}

// minPayload is the smallest max_payload that fits a worker's headers and a record truncated to the minimum. Below it a worker
// sends nothing.
const minPayload = 1280

// checkMessages refuses a server that cannot carry a batch.
func checkMessages(nc *nats.Conn) error {
	switch {
	case !nc.HeadersSupported():
		return refusef("the NATS server does not support message headers: remove no_header_support, or upgrade it")
	case 0 < nc.MaxPayload() && nc.MaxPayload() < minPayload:
		return refusef("the NATS server limits messages to %d bytes: raise its max_payload (the default is 1 MiB)", nc.MaxPayload())
	}
	return nil
}

// checkSubscriptions tests whether the connection is allowed the needed number of subscriptions. The server refuses one
// asynchronously, and after a reconnect it may be any of them.
func checkSubscriptions(ctx context.Context, nc *nats.Conn, needed int) error {
	inbox, unused := nc.NewInbox(), make(chan *nats.Msg, 1)
	for range needed {
		sub, err := nc.ChanSubscribe(inbox, unused)
		if err != nil {
			return err
		}
		defer func() { _ = sub.Unsubscribe() }()
	}
	err := roundTrip(ctx, nc)
	if errors.Is(nc.LastError(), nats.ErrMaxSubscriptionsExceeded) {
		return refusef("the collector needs up to %d subscriptions: raise max_subscriptions of the NATS server, account or user", needed)
	}
	return err
}
