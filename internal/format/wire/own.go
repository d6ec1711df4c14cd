package wire

// What logbraid itself says in a log, so that those who read one can tell.
const (
	OwnLogger  = "logbraid"        // the logger of every such record
	MsgDropped = "records dropped" // by a publisher that shed records: fields count, first, last
	MsgLost    = "records lost"    // by the collector: fields count, first, last
)
