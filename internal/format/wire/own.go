package wire

// What logbraid itself says in a log, so that those who read one can tell.
const (
	OwnLogger  = "logbraid"        // the logger of every such record
	MsgDropped = "records dropped" // by a publisher that shed records: fields count, first, last
	MsgLost    = "records lost"    // by the collector: fields count, first, last
)

// OutputMissing is the message of the last record of a run whose relay was killed. What the wrapped command printed
// afterwards never got a seq, so no count shows it.
const OutputMissing = "output may be missing: the relay of a wrapped command was killed"

// What the collector says about a run, with the fields of_app, of_worker and of_run.
const (
	MsgUnseen     = "records not seen here; another log may have them"
	MsgVanished   = "worker vanished; its last records may be missing"
	MsgHeardAgain = "vanished worker heard from again"
	MsgRejected   = "records rejected"
)
