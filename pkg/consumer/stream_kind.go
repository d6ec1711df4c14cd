package consumer

// A readerKind is how a feed uses the server. docs/adr/0023-cursors-checkpoints-and-holds.md gives the reasons.
//
//	kind     reads through           its checkpoint is in  acknowledgements
//	live     its own "live-..."      that consumer         only keep that consumer alive
//	narrow   its own, ephemeral      nothing               none
//	durable  its own, ephemeral      the named consumer    none
//	serial   the named consumer      the named consumer    release the next message
//	member   the group's consumer    the group's consumer  prevent a redelivery
//
// ManualCommit is no kind: it decides only when a message counts as handled.
type readerKind int

const (
	liveReader    readerKind = iota // neither Durable nor Group
	narrowReader                    // a live reader whose role forbids a checkpoint
	durableReader                   // Durable
	serialReader                    // a durable reader to which the server refuses a second consumer
	groupMember                     // Group
)

// kind returns the feed's current kind. A refusal by the server can change it.
func (f *feed) kind() readerKind {
	switch cfg := &f.source.cfg; {
	case cfg.Group != "":
		return groupMember
	case f.cursorRefused.Load():
		return serialReader
	case cfg.Durable != "":
		return durableReader
	case f.checkpointing.Load().isDenied():
		return narrowReader
	}
	return liveReader
}

// resumes reports whether the reader's position outlasts its process.
func (k readerKind) resumes() bool { return k != liveReader && k != narrowReader }

// redelivers reports whether the server delivers a message again unless it is acknowledged.
func (k readerKind) redelivers() bool { return k == serialReader || k == groupMember }
