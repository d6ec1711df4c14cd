package source

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// ownerStore is a small stream with one message per partition, updated by compare-and-set. It outlives the collectors, so a
// partition cannot be taken from one that was killed between a commit and its acknowledgement.
type ownerStore struct {
	js            jetstream.JetStream
	stream        jetstream.Stream
	subjectPrefix string // the prefix of its subjects
}

// An ownership is a partition's message.
type ownership struct {
	Version        int    `json:"version"`
	PartitionCount int    `json:"of"`
	Owner          string `json:"owner,omitempty"`  // the name of the collector's stream; "": free
	LogLocation    string `json:"log,omitempty"`    // host and directory of the log that has it, or had it last
	LogID          string `json:"log_id,omitempty"` // of that log; optional in version 1
	// Runs holds the last seq and the drop count of each run that was still open at the last handover.
	Runs map[string][2]uint64 `json:"runs,omitempty"`
	// RunEnds holds the runs that have closed since a handover, oldest first, for the logs in which they are still open.
	RunEnds []RunEnd `json:"ended,omitempty"`

	revision uint64 // 0: the partition never had an owner
}

const (
	ownershipVersion     = 1
	ownersMaxBytes       = 32 << 20 // accounts may require a limit; this one holds about a million runs
	ownershipBytesPerRun = 48       // an upper estimate for one run in a message
)

// openOwnerStore finds or creates the stream. It returns nil on a server without JetStream, unless JetStream is required.
func openOwnerStore(ctx context.Context, s *Stream, required bool) (*ownerStore, error) {
	base := streams.BaseName(s.Name)
	o := &ownerStore{js: s.js}
	// The server replies to any subject that a worker names, so workers must not be able to guess these.
	subjects := []string{"_partitions." + base + "." + rand.Text() + ".*"}
	config := jetstream.StreamConfig{
		Name: base + "_PARTITIONS", Description: "which logbraid collector owns which partition", Subjects: subjects,
		Storage: jetstream.FileStorage, MaxMsgsPerSubject: 1, MaxBytes: ownersMaxBytes, Discard: jetstream.DiscardNew, Replicas: s.Replicas,
	}
	var err error
	o.stream, err = s.lookUp(ctx, config.Name)
	if err == nil && o.stream == nil {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		o.stream, err = s.create(ctx, config)
		if errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) { // another collector was quicker
			o.stream, err = s.js.Stream(ctx, config.Name)
		}
	} else if err == nil && isOwnerStore(o.stream) && o.stream.CachedInfo().Config.Replicas < s.Replicas {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		config = o.stream.CachedInfo().Config
		config.Replicas = s.Replicas
		o.stream, err = s.js.UpdateStream(ctx, config)
	}
	switch {
	case !required && (streams.IsNoJetStream(err) || s.timedOutWithoutJetStream(err)):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("use stream %s: %w", config.Name, withRemedy(err, config))
	}
	if !isOwnerStore(o.stream) {
		return nil, setupErrorf("stream %s was not created by a collector: %s", config.Name, adviceRename)
	}
	o.subjectPrefix = strings.TrimSuffix(o.stream.CachedInfo().Config.Subjects[0], "*")
	return o, nil
}

func isOwnerStore(st jetstream.Stream) bool {
	subjects := st.CachedInfo().Config.Subjects
	return len(subjects) == 1 && strings.HasPrefix(subjects[0], "_partitions.")
}

func (o *ownerStore) get(ctx context.Context, partition int) (ownership, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	m, err := o.stream.GetLastMsgForSubject(ctx, o.subjectPrefix+strconv.Itoa(partition))
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return ownership{}, nil
	} else if err != nil {
		return ownership{}, fmt.Errorf("read the owner of partition %d: %w", partition, err)
	}
	e := ownership{revision: m.Sequence}
	if err := json.Unmarshal(m.Data, &e); err != nil || e.Version != ownershipVersion {
		return e, setupErrorf("read %s: %w", m.Subject, cmp.Or(err, fmt.Errorf("format version %d needs a newer collector", e.Version)))
	}
	return e, nil
}

// set fails if the partition has changed since e was read. It may have succeeded despite an error, so call get again after one.
func (o *ownerStore) set(ctx context.Context, partition int, e ownership) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	e.Version = ownershipVersion
	data, err := json.Marshal(e)
	if err == nil {
		_, err = o.js.Publish(ctx, o.subjectPrefix+strconv.Itoa(partition), data, jetstream.WithExpectLastSequencePerSubject(e.revision))
	}
	if err != nil {
		return fmt.Errorf("set the owner of partition %d: %w", partition, err)
	}
	return nil
}
