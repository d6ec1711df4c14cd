// Package source receives the publishers' messages from NATS and puts them into the collector's queue, in the order in which
// each publisher sent them.
//
//	source.go      the Source interface and Message
//	open.go        choosing the source
//	ready.go       retrying until the server is ready, and background goroutines
//	queue.go       the messages that wait for the writer
//	direct.go      direct delivery: a subscription
//	claim.go       ensuring that only one collector subscribes
//	stream.go      stream delivery: a JetStream stream
//	config.go      the stream's settings
//	ensure.go      creating the stream, and updating its settings
//	cursor.go      how far it is read and committed
//	read.go        reading it from the collector's own position
//	catchup.go     waiting until all of it is committed
//	stats.go       its statistics
//	purge.go       purging committed messages
//	holds.go       retaining what readers have not read
//	hold_rules.go  the kinds of hold, and what counts as a reader's progress
//	lookup.go      finding one message by seq or time
//	lag.go         how far each durable consumer is behind
//	stall.go       detecting that the stream has stalled
//	refusals.go    detecting that it stores nothing although workers publish
//	positions.go   several collectors on one stream; finding a log's position in it
//	failover.go    an active and a standby collector on one stream, and what each skips
//	drain.go       switching from stream delivery to direct delivery
//	adopt.go       whether a stream is ours
//	bypass.go      detecting a stream that appears beside direct delivery
//	advice.go      the refusals of a stream, and their remedies
//	limits.go      the limits of a server or an account; its size limit, capped by the free disk space
//	partitions.go  acquiring partitions
//	handover.go    releasing them, and what the next owner learns from the previous one
//	owners.go      the stream that records each partition's owner
//	coverage.go    detecting partitions without a collector
package source

import (
	"context"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/codec/decode"
	"github.com/logbraid/logbraid/internal/format/compress"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// Position is a position in a stream, as stored in the collector's journal.
type Position = journal.StreamPosition

// A Source delivers messages into the collector's queue.
//
// Start is called once. Then, for each group of messages that the writer takes from the queue, it calls OnCommit if the commit
// succeeds, or Rewind if it fails. Stop comes last.
type Source interface {
	// Start begins delivery; a stream is read from after the given position. It returns when everything published from then on
	// will arrive, and waits for the server until ctx ends. The writer must already be running, because a stream's backlog is
	// written before direct delivery begins.
	Start(ctx context.Context, at Position) error

	// OnCommit is called when these messages are in the files and in the journal, in the order of the groups. It sends the
	// replies. Calls do not overlap. It must not block for long, or retain its arguments.
	OnCommit(messages []Message, answers []Reply)

	// Rewind is called when these messages, oldest first, were not committed. The source ensures that each is delivered again;
	// a stream is reread from after at, the position of the last successful commit. The writer calls it while no commit is in
	// progress.
	Rewind(messages []Message, at Position)

	// Stop ends delivery. When it returns without an error, everything that had arrived is in the queue.
	Stop(ctx context.Context) error

	// FlushReplies waits until the replies passed to OnCommit have left this process.
	FlushReplies(ctx context.Context) error

	// CatchUp waits until every message that was in the stream at the time of the call is committed. With direct delivery it
	// returns at once, because publishers keep what is not committed.
	CatchUp(ctx context.Context) error

	// Stats describes the stream; it returns nil with direct delivery. Any goroutine may call it.
	Stats() *StreamStats
}

// A Message is what a source delivers. Data belongs to the collector.
type Message struct {
	Subject     string
	Reply       string // the reply subject; "" if no publisher expects a reply
	Header      string // the Logbraid header's value
	IsBatch     bool   // it has that header; otherwise it is foreign
	TasksHeader string // the value of wire.TasksHeader
	Data        []byte
	DecodedSize int // the declared size of Data after decompression; 0 if it is not compressed

	IsServerReply bool // not a record, but the server's reply to a request whose reply subject was one of the log's

	// HandoverProgress is the progress of the batch's run in other collectors' logs, if its partition was handed over.
	HandoverProgress Progress
	// AfterFailoverSkip is set if the messages before this one were skipped, because the other log of a failover pair has them.
	AfterFailoverSkip bool

	Position   Position // in the stream; zero in direct delivery
	generation int      // the cursor's generation when the message was read
}

// Progress is how far a run is accounted for: up to LastSeq, of which its publisher dropped Dropped.
type Progress struct{ LastSeq, Dropped uint64 }

// NewMessage converts a message received from NATS.
func NewMessage(subject string, headers nats.Header, data []byte) Message {
	m := Message{Subject: subject, Data: data, TasksHeader: headers.Get(wire.TasksHeader)}
	m.Header, m.IsBatch = decode.Header(headers)
	m.IsServerReply = !m.IsBatch && decode.IsServerReply(headers, data)
	if strings.Contains(m.Header, " enc=") {
		m.DecodedSize, _ = compress.DecodedSize(data) // what cannot be decoded is rejected later
	}
	return m
}

// FromStream reports whether the message came from a stream.
func (m *Message) FromStream() bool { return m.Position.Seq != 0 }

// Redeliverable reports whether the message is redelivered until it is committed, because its publisher waits for the acknowledgement
// or the stream holds it. A heartbeat also counts, as the next one replaces it.
func (m *Message) Redeliverable() bool {
	if m.FromStream() {
		return true
	}
	return m.IsBatch && (m.Reply != "" || len(m.Data) == 0)
}

// size estimates the memory that the message takes.
func (m *Message) size() int {
	const overhead = 384 // the struct, nats.go's message and its headers
	return overhead + len(m.Subject) + len(m.Reply) + len(m.Header) + len(m.TasksHeader) + cap(m.Data)
}

// A Reply is what a publisher gets once its batch is committed.
type Reply struct {
	Subject string
	Data    []byte
}
