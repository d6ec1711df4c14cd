package wire

// What logbraid itself says in a log, so that those who read one can tell.
const (
	OwnLogger  = "logbraid"        // the logger of every such record
	MsgDropped = "records dropped" // by a publisher that shed records: fields count, first, last
	MsgLost    = "records lost"    // by the collector: fields count, first, last
)

// MsgTaskStuck is the warning for a task that is older than LOGBRAID_STUCK_AFTER. It has the task's fields, pid and AgeKey.
const MsgTaskStuck = "task may be stuck"

// OutputMissing is the message of the last record of a run whose relay was killed. What the wrapped command printed
// afterwards never got a seq, so no count shows it.
const OutputMissing = "output may be missing: the relay of a wrapped command was killed"

// MsgPowerLoss is the message of the only record of a run that a drain sends for a buffer file which was open when its machine
// or disk went down. The field of_run names the buffer's run. What had not reached the disk left no trace, so no count shows it.
const MsgPowerLoss = "records may be missing: the worker's buffer file was open during a reboot or power loss"

// What the collector says when findings stop counting against the verdict, with the field findings.
const (
	MsgAccepted = "findings accepted" // with by and reason
	MsgExpired  = "findings expired with the records of their time"
)

// What the collector says about a run, with the fields of_app, of_worker and of_run.
const (
	MsgUnseen     = "records not seen here; another log may have them"
	MsgVanished   = "worker vanished; its last records may be missing"
	MsgHeardAgain = "vanished worker heard from again"
	MsgRejected   = "records rejected"
)
