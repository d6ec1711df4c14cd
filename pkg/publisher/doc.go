// Package publisher delivers a program's records to one log shared by many processes, in order and each exactly once. A
// worker process uses it instead of a log file of its own.
//
//	func main() { publisher.Main(run) } // configured by the environment; waits for delivery at the end
//
//	func run(ctx context.Context, pub *publisher.Publisher) error {
//		slog.SetDefault(slog.New(pub.SlogHandler())) // slog, and package log
//		pub.InstallLogrus(logrus.StandardLogger())   // logrus
//		return work(ctx)                             // an error is logged, and the exit code is 1
//	}
//
// Most workers need only that: existing log calls stay as they are. The other ways to get a publisher are:
//
//   - [MainWith], for settings in code, such as redaction.
//   - [FromEnv], in a library, or if the program handles signals and its exit itself. Call [Publisher.Close] at the end.
//   - [FromEnvWith], for such a program with settings in code.
//   - [New], for further publishers, or one that ignores the environment. [SetDefault] makes one the process's.
//   - [Default], for a package variable, or wherever the process's publisher is not at hand.
//
// To log through it:
//
//   - [Publisher.SlogHandler] connects slog, and [Publisher.InstallLogrus] connects logrus.
//   - [Publisher.Writer] connects zap, zerolog and other loggers that write lines.
//   - [Publisher.Logger] is the fastest way to log, and needs no logging library.
//   - [Info], [Exception] and the other package-level functions log through the process's publisher.
//   - [Publisher.Flush] and [Publisher.Close] wait for delivery.
//
// The [guide to Go loggers] has an example for each library.
//
// Without a server (no LOGBRAID_NATS_URL) the same program writes its records to standard error. The master of package
// embedded runs a server in its own process, and gives its workers the environment that they need.
//
// # Fields of a context
//
// [WithFields] adds fields to a context; each slog or logrus call that is passed the context logs them.
// [Do] runs a function with such fields as a task, which the log names if the process dies.
//
// # Names and levels
//
// A logger has a dotted name: the field "logger" in slog and logrus. Levels are set by name, and are inherited by child
// loggers: LOGBRAID_LEVELS=info,etl.load=debug, or [Publisher.SetLevel] at run time.
//
// # What a log call does
//
// It encodes the record, copies it into a bounded buffer, and returns. A goroutine sends the buffered records and
// retries until they are acknowledged. An unreachable server is not an error, and loses nothing that fits into the
// buffer. When the buffer is full, Config.Overflow decides whether log calls block or the least severe records are
// dropped. Drops are counted, and reported in the log. An [Unlimited] buffer grows on disk instead.
//
// Config.ReplaceAttr redacts values by key or pattern before they are buffered, for every front end. Config.ReplaceOriginal
// redacts them by Go type or struct tag.
//
// # When the process dies
//
// With a buffer directory (Config.BufferDir; the embedded master provides one), a record is safe once its log call has
// returned. Even after kill -9 the master or the next worker delivers it, and a panic anywhere in the program becomes a
// record with its stack. Without a master or wrapper, a start waits up to a second for the buffers of dead workers.
//
// Without one, a process that is killed loses its unacknowledged records. Records that cannot be delivered by
// [Publisher.Close], or after a fatal record, go to standard error. In the publisher of [FromEnv] an error also waits
// up to 20 ms for its acknowledgement, in case os.Exit follows; at most ten in a burst, then one a second. With a
// buffer directory it does so only in the first ten seconds, and not under a master or wrapper.
//
// # How values are encoded
//
// A struct is logged as encoding/json writes it. Of several fields with one JSON name, the least deeply embedded wins,
// then the tagged one; a tie hides them all. A tag's name may contain any character but a comma. A struct that has only
// unexported fields is {}, unless it has a String method and is the attribute's whole value. At any depth, an error is
// its text, a duration is in seconds, and a [slog.LogValuer] is resolved.
//
// Unlike encoding/json, the encoder also omits:
//
//   - an embedded field if a less deeply embedded one has the same Go name, whatever their tags;
//   - all fields of a struct that is embedded twice at one depth;
//   - an embedded struct of an unexported type, if its tag names it;
//   - a field of type any with omitzero, if its value's IsZero method returns true.
//
// A part that cannot be encoded becomes a string that begins with a marker:
//
//   - !CYCLE: a pointer, map or slice within itself.
//   - !DEPTH: a value nested deeper than 100. After 100 nested LogValuers, also the remaining ones of that attribute.
//   - !SIZE: the first element after 4 MiB. The rest of its list, map or group is omitted.
//   - !TYPE: a function or a channel.
//   - !PANIC or !ERROR: a value whose method panics or fails.
//
// A part that may be secret or in use by another goroutine becomes !HIDDEN, such as a command's environment, or a map
// with a mutex behind a pointer. A string type is its String text if that is a mask. Inside a struct that holds a
// function or channel, so is any string or byte type, such as an ID. [Redaction] has the rule and its limits.
//
// A repeated key is stored as KEY#2, and your own time or msg as fields.time or fields.msg. Bytes under the key stack
// are stored as base64 in fields.stack. If a record has no field error, its field err counts as the error, or else an
// error in a group. An error that is stored as an object counts with its message.
//
// # Tests
//
// Package logtest captures records as values for a test to check.
//
// [guide to Go loggers]: https://github.com/logbraid/logbraid/blob/main/docs/guides/go-loggers.md
// [Redaction]: https://github.com/logbraid/logbraid/blob/main/docs/reference/redaction.md#structs-and-pointers
package publisher

// The path of a record through this package:
//
//	slog.go, logrus.go, logger.go, writer.go  a log call becomes an encode.Line
//	publisher.go                              accept receives it
//	overflow.go                               it goes into the buffer, waits for room, or is dropped
//	wait.go                                   whether the log call waits for its delivery, in case the process exits
//	sender.go                                 one goroutine sends the buffered records
//	flush.go                                  calls that wait until it is acknowledged
//	fallback.go                               the console gets records that can be neither delivered nor stored
//
// More of the front ends:
//
//	root.go                      the package-level log functions
//	logrus_installed.go          tracking the installed logrus loggers, without keeping them alive
//	logrus_format.go             making a logrus record after all hooks
//	logrus_silence.go            silencing logrus's own output; making the record if our hook was removed
//	stdlog.go                    recognising calls from package log, such as log.Fatal
//	intake.go                    the entry point for logbraid's own internal packages
//	context.go, clock.go         a record's fields from its context; its time
//	levels.go, levels_remote.go  levels by logger name; their temporary overrides by "logbraid level"
//
// Start and end:
//
//	config.go, join.go  Config and its validation; completing it from a join token
//	env.go, main.go     the process's shared publisher; Main
//	last_line.go        what Main prints if records are undelivered
//	ownership.go        its states: where a logger's records go, whose redaction rules apply, and what Close does
//	handover.go         moving the loggers that were made before Main to its publisher
//	close.go            Close
//	logrus_exit.go      observing an exit through logrus
//	exit.go             delivering the last records and ending the run at such an exit
//	crash.go            capturing panics and the runtime's crash output
//	death.go            what a drainer needs to log the death of a process without a supervisor
//	errors.go           the errors of a start, for errors.Is
//	deprecated.go       names that are kept for compatibility
//
// Delivery:
//
//	buffer.go                   creating the buffer, and watching its file
//	connection_error.go         why the connection fails, for the errors of Flush and Close
//	fleet.go                    the batching interval, which grows with the number of busy workers
//	leftovers.go                delivering the buffers of dead workers
//	stats.go                    the counters
//	console.go                  single-process mode, without a server or without access to the master's files
//	stderr_*.go                 standard error, and whether a supervisor logs it
//	unlogged.go, unlogged_*.go  output that the supervisor does not log
//
// Masters and wrappers:
//
//	supervision.go  the worker's side: who supervises it, and what it can leave to that process
//	workers.go      the supervisor's side: its outage lock, and its promise to drain its workers' buffers
//
// Tasks:
//
//	do.go            Do, and the process's open tasks
//	tasks.go         replying to "logbraid tasks"; warning of tasks that run too long
