// Package source takes the publishers' messages from NATS and puts them into the collector's queue, in the order in
// which each publisher sent them.
//
//	source.go  what a source does, and what a message is
//	queue.go   the messages that wait for the writer
//	direct.go  direct delivery: a subscription
//	claim.go   of one collector alone
//	stream.go  stream delivery: a JetStream stream
//	read.go    reading it from the collector's own position
//	place.go   is it still the stream that the log files know?
//	free.go    deleting from it what the log files hold
//	holds.go   but for what durable consumers have not read
//	standstill.go  does it move?
//	marks.go   several collectors on one stream
//	failover.go, partner.go: two collectors that take turns on one stream
//	finish.go  from stream delivery to direct delivery
//	config.go  the settings of the stream
//	limits.go  what a server or an account does not allow
//	open.go    choosing the source
//	partitions.go, owners.go, coverage.go: taking partitions, handing them over, and finding those that nobody takes
package source

import (
	"context"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/codec/decode"
	"github.com/logbraid/logbraid/internal/format/compress"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// Position is a place in a stream, as the collector's journal keeps it.
type Position = journal.Position

// A Source delivers messages into the collector's queue.
//
// The order of calls: Start once; then, for each group of messages that the writer took from the queue, either
// Committed, when its commit has succeeded, or Rewind, when it has failed. Stop comes last.
type Source interface {
	// Start begins delivery, of a stream behind the position given, and returns when everything published from
	// then on will arrive. It waits for the server until ctx ends. The writer runs already: what a stream holds is
	// written before direct delivery begins.
	Start(ctx context.Context, at Position) error

	// Committed tells that everything in these messages is in the files and in the journal, in the order of
	// the groups. The answers are sent now. One call at a time; it must not block for long and keeps nothing.
	Committed(messages []Message, answers []Answer)

	// Rewind tells that these messages, the oldest first, were not committed. The source sees to it that each
	// comes again; those of a stream from behind the position of the last successful commit. It is called by the
	// writer, when no commit is under way.
	Rewind(messages []Message, at Position)

	// Stop ends delivery. When it returns without an error, everything that had arrived is in the queue.
	Stop(ctx context.Context) error

	// Flush returns when the answers given to Committed have left this process.
	Flush(ctx context.Context) error

	// CatchUp returns when everything is committed that the stream held when it was called; in direct delivery at
	// once: what is not committed, its publisher holds.
	CatchUp(ctx context.Context) error

	// Stats are the numbers of the stream; nil in direct delivery. Any goroutine may call it.
	Stats() *Stats
}

// A Message is what a source delivers. Data belongs to the collector.
type Message struct {
	Subject string
	Reply   string // where to answer; "": no publisher waits for one
	Header  string // the Logbraid header's value
	Batch   bool   // has that header; without it, it is foreign
	Data    []byte
	Decoded int // bytes that Data is to be decoded to, as it says; 0: it is not compressed

	ServerAnswer bool // is the server's answer to a request that named one of the log's subjects for it, and no record

	// Elsewhere is how far other collectors' logs have the batch's run: its partition was handed over.
	Elsewhere Reach
	// AfterPartner: the messages before this one were skipped, because the other log of a failover pair has them.
	AfterPartner bool

	At      Position // in the stream; zero in direct delivery
	reading int      // see Stream
}

// Reach is how far a run is accounted for: up to seq Last, of which its publisher dropped Dropped.
type Reach struct{ Last, Dropped uint64 }

// NewMessage is a message as it comes from NATS.
func NewMessage(subject string, headers nats.Header, data []byte) Message {
	m := Message{Subject: subject, Data: data}
	m.Header, m.Batch = decode.Header(headers)
	m.ServerAnswer = !m.Batch && decode.IsServerAnswer(headers, data)
	if strings.Contains(m.Header, " enc=") {
		m.Decoded, _ = compress.Size(data) // what cannot be decoded is rejected later
	}
	return m
}

// Stored reports whether the message stands in a stream.
func (m *Message) Stored() bool { return m.At.Seq != 0 }

// Resent reports whether the message comes again until it is committed: because its publisher waits for the
// answer, or because the stream holds it. A heartbeat is followed by the next.
func (m *Message) Resent() bool { return m.Stored() || m.Batch && (m.Reply != "" || len(m.Data) == 0) }

// size is about what the message takes in memory.
func (m *Message) size() int {
	const itself = 384 // the struct, nats.go's message and its headers
	return itself + len(m.Subject) + len(m.Reply) + len(m.Header) + cap(m.Data)
}

// An Answer goes to a publisher once its batch is committed.
type Answer struct {
	To   string
	Text []byte
}
