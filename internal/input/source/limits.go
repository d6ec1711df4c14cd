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

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/config/settings"
)

// A setupError names a setting to change, ours or the server's. Retrying does not help.
type setupError struct{ error }

func setupErrorf(format string, args ...any) error { return setupError{fmt.Errorf(format, args...)} }

func (e setupError) Unwrap() error { return e.error }

// JetStream's error codes, from nats-server's errors.json.
const (
	codeAccountExhausted = 10002
	codeNoPeers          = 10005
	codeUnavailable      = 10008
	codeTooManyConsumers = 10026
	codeTooManyStreams   = 10027
	codeNoStorage        = 10047
	codeSubjectOverlap   = 10065
	codeNotClustered     = 10074
	codeNoTier           = 10120
	codeStreamTooLarge   = 10122
)

func apiCode(err error) jetstream.ErrorCode {
	if api, ok := errors.AsType[*jetstream.APIError](err); ok {
		return api.ErrorCode
	}
	return 0
}

// consumersNeeded is how many consumers a collector uses: one for its position, the reader, and one that checks a message before a purge.
const consumersNeeded = 3

// withRemedy adds the remedy to a JetStream error about a stream.
func withRemedy(err error, c jetstream.StreamConfig) error {
	switch code := apiCode(err); {
	case streams.IsNoJetStream(err): // not permanent: a leaf node may not have reached its hub yet
		return streams.ExplainNoJetStream(err)
	case code == codeSubjectOverlap:
		return overlapError(c)
	case code == codeNoStorage, code == codeAccountExhausted, code == codeStreamTooLarge,
		code == codeNoPeers && strings.Contains(err.Error(), "insufficient storage"):
		return setupErrorf(
			"JetStream cannot reserve %s for stream %s: lower LOGBRAID_STREAM_MAX_BYTES, or raise max_file of the server or account: %w",
			settings.Size(c.MaxBytes), c.Name, err)
	case code == codeTooManyStreams:
		return setupErrorf("raise max_streams of the NATS account: %w", err)
	case code == codeNotClustered, code == codeNoTier:
		return setupErrorf("this server or account does not support streams with %d replicas: change LOGBRAID_STREAM_REPLICAS: %w",
			max(c.Replicas, 1), err)
	case code == codeNoPeers:
		return fmt.Errorf("too few servers are up for LOGBRAID_STREAM_REPLICAS=%d: %w", max(c.Replicas, 1), err)
	case code == codeUnavailable:
		return fmt.Errorf("the JetStream cluster has no leader; a majority of its servers must be up: %w", err)
	case code == codeTooManyConsumers: // not permanent: those of a killed collector expire
		return fmt.Errorf("raise max_consumers of the account or stream: each collector needs %d, each reader 1: %w", consumersNeeded, err)
	}
	return err
}

// isOldServer reports whether JetStream is older than 2.10, which added the metadata that positions need. The version of a remote
// domain is not known.
func (s *Stream) isOldServer() bool {
	var major, minor int
	_, err := fmt.Sscanf(s.nc.ConnectedServerVersion(), "%d.%d", &major, &minor)
	old := err == nil && major == 2 && minor < 10
	return old && !s.isRemoteDomain()
}

// isRemoteDomain reports whether a leaf node connection lies between the connected server and JetStream.
func (s *Stream) isRemoteDomain() bool { return s.Domain != "" && s.Domain != s.nc.ConnectedDomain() }

// checkServer refuses a server or an account on which a stream would acknowledge records and not deliver them.
// It creates nothing.
func (s *Stream) checkServer(ctx context.Context) error {
	if s.isOldServer() {
		return setupErrorf(
			"stream delivery needs nats-server 2.10 or later, and this is %s: upgrade it, or set LOGBRAID_DELIVERY=direct",
			s.nc.ConnectedServerVersion())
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
	if limit := tier.Limits.MaxConsumers; limit > 0 && limit < consumersNeeded {
		return setupErrorf(
			"the NATS account allows %s and a collector needs %d: raise max_consumers, or set LOGBRAID_DELIVERY=direct",
			english.Count(limit, "consumer", "consumers"), consumersNeeded)
	}
	return nil
}

// minPayload is the smallest max_payload that fits a worker's headers and a record truncated to the minimum. Below it a worker
// sends nothing.
const minPayload = 1280

// checkMessageLimits refuses a server that cannot carry a batch.
func checkMessageLimits(nc *nats.Conn) error {
	switch {
	case !nc.HeadersSupported():
		return setupErrorf("the NATS server does not support message headers: remove no_header_support, or upgrade it")
	case 0 < nc.MaxPayload() && nc.MaxPayload() < minPayload:
		return setupErrorf("the NATS server limits messages to %d bytes: raise its max_payload (the default is 1 MiB)", nc.MaxPayload())
	}
	return nil
}

// checkSubscriptionLimit tests whether the connection is allowed the needed number of subscriptions. The server refuses one
// asynchronously, and after a reconnect it may be any of them.
func checkSubscriptionLimit(ctx context.Context, nc *nats.Conn, needed int) error {
	inbox := nc.NewInbox()
	unused := make(chan *nats.Msg, 1)
	for range needed {
		sub, err := nc.ChanSubscribe(inbox, unused)
		if err != nil {
			return err
		}
		defer func() { _ = sub.Unsubscribe() }()
	}
	err := roundTrip(ctx, nc)
	if errors.Is(nc.LastError(), nats.ErrMaxSubscriptionsExceeded) {
		return setupErrorf("the collector needs up to %d subscriptions: raise max_subscriptions of the NATS server, account or user",
			needed)
	}
	return err
}

// This file sets the stream's size limit, once per start. A backlog leaves the stream only after it is written to the log
// files. If both share a disk and the backlog fills it, they deadlock.

// MinMaxBytes is the smallest limit: the last batch written stays in the stream, and the next, of up to 1 MiB, must fit beside it.
const MinMaxBytes = 4 << 20

// safeHeadroom is more than workers add to a stream between a request for its size and an update.
const safeHeadroom = 64 << 20

// wantedMaxBytes returns the limit for a stream that holds held bytes: MaxBytes, capped by the free disk space.
func (s *Stream) wantedMaxBytes(held int64) int64 {
	if s.StreamsOnDisk == 0 {
		return s.MaxBytes
	}
	free, err := s.freeSpace(s.Dir)
	if err != nil {
		s.Diagnostics.Info("cannot measure free disk space; the stream's limit is not capped", "stream", s.Name, "error", err)
		return s.MaxBytes
	}
	// The other two thirds are for the log files, by default one JSON and one text copy of each record.
	limit := max(held+int64(free/3)/int64(s.StreamsOnDisk), MinMaxBytes)
	if limit >= s.MaxBytes {
		return s.MaxBytes
	}
	s.Diagnostics.Info("free disk space caps the stream's limit", "stream", s.Name, "max_bytes", limit, "free", free)
	return limit
}

// maxBytesFor returns the limit to ask for; info is nil if there is no stream. After the start an existing stream keeps its
// limit, which another collector may have set for a larger backlog.
func (s *Stream) maxBytesFor(info *jetstream.StreamInfo) int64 {
	switch {
	case info == nil:
		return s.wantedMaxBytes(0)
	case s.maxBytesApplied || !createdByCollector(info.Config):
		return info.Config.MaxBytes
	}
	return s.wantedMaxBytes(int64(info.State.Bytes))
}

// updateConfig changes a stream's configuration to c, but never lowers its limit below its size: the server would delete the oldest
// messages. If workers could exceed the new limit before it applies, the stream is closed while it is measured. The workers
// retry, and if the second update fails, the next ensureStream reopens the stream.
//
// With records retained for readers, reaching a lower limit can take several starts.
func (s *Stream) updateConfig(ctx context.Context, info *jetstream.StreamInfo, c jetstream.StreamConfig) (jetstream.Stream, error) {
	lowered := c.MaxBytes > 0 && (c.MaxBytes < info.Config.MaxBytes || info.Config.MaxBytes <= 0)
	if lowered && c.MaxBytes-int64(info.State.Bytes) < safeHeadroom {
		st, err := s.js.UpdateStream(ctx, closedConfig(info.Config))
		if err != nil {
			return nil, err
		}
		info, err = st.Info(ctx)
		if err != nil {
			return nil, err
		}
		held := int64(info.State.Bytes)
		if held > s.MaxBytes {
			s.Diagnostics.Warn("the stream holds more than LOGBRAID_STREAM_MAX_BYTES; its size is the limit until the next start",
				"stream", s.Name, "size", settings.Size(held).String(), "setting", settings.Size(s.MaxBytes).String())
		}
		c.MaxBytes = max(c.MaxBytes, held)
	}
	return s.applyConfig(ctx, c, s.js.UpdateStream)
}
