package wire

// The logger and messages by which readers recognise the records that logbraid itself writes.
const (
	OwnLogger  = "logbraid"        // the logger of every such record
	MsgDropped = "records dropped" // by a publisher that shed records: fields count, first, last
	MsgLost    = "records lost"    // by the collector: fields count, first, last
)

// MsgTaskStuck is the warning for a task that is older than LOGBRAID_STUCK_AFTER. It has the task's fields, pid and AgeKey.
const MsgTaskStuck = "task may be stuck"

// MsgOutputMissing is the message of the last record of a run whose relay was killed. Later output of the wrapped command never
// got a seq, so no count shows the loss.
const MsgOutputMissing = "output may be missing: the relay of a wrapped command was killed"

// MsgPowerLoss is the message that a drain sends, as the only record of a separate run, for a buffer file that was open when
// its machine or disk went down. The field of_run names the buffer's run. Records that had not reached the disk left no
// trace, so no count shows the loss.
const MsgPowerLoss = "records may be missing: the worker's buffer file was open during a reboot or power loss"

// The messages that the collector logs when findings stop counting against the verdict. They have the field findings.
const (
	MsgAccepted = "findings accepted" // with by and reason
	MsgExpired  = "findings expired with the records of their time"
)

// The messages that the collector logs about a run. They have the fields of_app, of_worker and of_run.
const (
	MsgUnseen     = "records not seen here; another log may have them"
	MsgVanished   = "worker vanished; its last records may be missing"
	MsgHeardAgain = "vanished worker heard from again"
	MsgRejected   = "records rejected"
)

// OTLPExactKey is the attribute in which logbraid's OTLP export preserves values that the protocol cannot carry, and from which
// its OTLP input restores them: an integer beyond 64 bits, a key that receivers reject, a time outside 1970 to 2262. It is
// JSON text, {"SENT KEY":{"OWN KEY":VALUE}}, with the time under the sent key "".
const OTLPExactKey = "logbraid.exact"
