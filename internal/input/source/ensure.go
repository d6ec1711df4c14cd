package source

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// ensureStream looks up the stream, creates it if it is missing, and updates its settings. If settings remain that could lose
// records, it returns the stream's info together with the error. After any other error the info is nil.
func (s *Stream) ensureStream(ctx context.Context) (*jetstream.StreamInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	info, want, err := s.findOrCreate(ctx)
	if err != nil {
		return nil, withRemedy(err, want)
	}
	info, err = s.updateIfChanged(ctx, info, want)
	if err != nil {
		return nil, withRemedy(err, want)
	}
	s.maxBytesApplied = true
	s.mu.Lock()
	s.info = info
	s.mu.Unlock()
	return info, s.checkLosslessSettings(info.Config, s.config)
}

// findOrCreate returns the stream as it is, and the configuration that it should have. want is also valid after an error.
func (s *Stream) findOrCreate(ctx context.Context) (info *jetstream.StreamInfo, want jetstream.StreamConfig, err error) {
	want = s.config
	st, err := s.js.Stream(ctx, s.Name)
	if err == nil {
		want.MaxBytes = s.maxBytesFor(st.CachedInfo())
		return st.CachedInfo(), want, s.checkOwnership(ctx, st.CachedInfo())
	}
	if !errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil, want, err
	}
	want.MaxBytes = s.maxBytesFor(nil)
	st, err = s.applyConfig(ctx, want, s.create)
	if err != nil {
		return nil, want, err
	}
	s.Diagnostics.Info("created the stream", "stream", s.Name, "subjects", want.Subjects, "max_bytes", want.MaxBytes)
	return st.CachedInfo(), want, nil
}

// updateIfChanged gives the stream those of the wanted settings that this collector may change, and returns the result.
func (s *Stream) updateIfChanged(
	ctx context.Context, info *jetstream.StreamInfo, want jetstream.StreamConfig,
) (*jetstream.StreamInfo, error) {
	setSubjects, err := s.shouldSetSubjects(ctx, info.Config)
	if err != nil {
		return nil, err
	}
	config, changed := s.applySettings(info.Config, want, setSubjects)
	if !changed {
		return info, nil
	}
	st, err := s.updateConfig(ctx, info, config)
	if err != nil {
		return nil, err
	}
	return st.CachedInfo(), nil
}

// shouldSetSubjects reports whether the stream is this log's, and gets our subjects in place of its own. They differ after a
// change of the prefix or the apps. The backlog on the old subjects is still read.
func (s *Stream) shouldSetSubjects(ctx context.Context, c jetstream.StreamConfig) (bool, error) {
	if streams.IsPartitioned(c) && s.annotate != nil {
		return true, nil // this collector has claimed the stream's name
	}
	if !createdByCollector(c) || isClosed(c) || slices.Equal(c.Subjects, s.config.Subjects) {
		return false, nil
	}
	usage, err := s.fetchUsage(ctx)
	if !usage.readByThisLog {
		return false, err
	}
	return true, errors.Join(err, usage.busyErr)
}

// create creates a stream. If the new stream already has messages, it was created over the directory of a stream whose meta
// files the server could not read. The server keeps those files, and would lose the stream again at each start. An update
// rewrites them.
func (s *Stream) create(ctx context.Context, c jetstream.StreamConfig) (jetstream.Stream, error) {
	st, err := s.js.CreateStream(ctx, c)
	if err == nil && st.CachedInfo().State.LastSeq > 0 {
		if _, err := s.js.UpdateStream(ctx, st.CachedInfo().Config); err != nil {
			s.Diagnostics.Warn("cannot rewrite the stream's meta files", "stream", c.Name, "error", err)
		}
	}
	return st, err
}

// applyConfig creates or updates the stream. If the server allows only a shorter duplicate window than ours, its limit applies.
func (s *Stream) applyConfig(
	ctx context.Context,
	c jetstream.StreamConfig,
	call func(context.Context, jetstream.StreamConfig) (jetstream.Stream, error),
) (jetstream.Stream, error) {
	st, err := call(ctx, c)
	if apiCode(err) != 0 && strings.Contains(err.Error(), "duplicates window") {
		c.Duplicates = 0
		return call(ctx, c)
	}
	return st, err
}

// reportBadSettings reports, once, that the stream was changed to settings that could lose records. Reading continues.
func (s *Stream) reportBadSettings(err error) {
	reason := ""
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		reason = refused.Reason
	}
	s.mu.Lock()
	known := s.badSettingsReason == reason
	s.badSettingsReason = reason
	s.mu.Unlock()
	if !known && reason != "" {
		s.LogError("the stream may lose records", "stream", s.Name, "reason", reason)
	}
}
