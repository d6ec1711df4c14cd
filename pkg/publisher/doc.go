// Package publisher takes what a program logs and delivers it to the one log of many processes, in
// order, each record once. A program that is started several times, as a worker, uses it in place
// of a log file of its own.
//
//	pub, err := publisher.FromEnv() // where the log is, the environment says
//	if err != nil {
//		fmt.Fprintln(os.Stderr, err)
//		os.Exit(2)
//	}
//	defer pub.Close(context.Background()) // waits until everything is delivered
//
//	slog.SetDefault(slog.New(pub.SlogHandler())) // slog, and package log
//	pub.InstallLogrus(logrus.StandardLogger())   // logrus
//
// Existing log calls stay as they are. The main names are:
//
//   - [FromEnv] returns the process's publisher, and [New] creates one from a [Config].
//   - [Publisher.SlogHandler] connects slog, and [Publisher.InstallLogrus] connects logrus.
//   - [Publisher.Writer] connects zap, zerolog and other loggers that write lines.
//   - [Publisher.Logger] is the fastest way to log, and needs no logging library.
//   - [Info], [Exception] and the other package-level functions log through the process's publisher.
//   - [Publisher.Flush] and [Publisher.Close] wait for delivery.
//
// The [guide to Go loggers] has an example for each library.
//
// Without a server (no LOGBRAID_NATS_URL) the same program writes its records to standard error.
// The master of package embedded has a server inside, and gives its workers the environment that
// they need.
//
// # Fields of a context
//
// [WithFields] puts fields into a context; each slog or logrus call that is given the context has them.
//
// # Names and levels
//
// A logger has a dotted name: the field "logger" in slog and logrus. Levels go by name, and hold
// for the names below: LOGBRAID_LEVELS=info,etl.load=debug, or [Publisher.SetLevel] at run time.
//
// # What a log call does
//
// It encodes the record, copies it into a buffer of limited size, and returns; a goroutine sends
// the buffer's records until they are acknowledged. A server that is away is no error, and loses
// nothing that the buffer can hold. When the buffer is full, Config.Overflow says whether log calls
// wait or the least severe records are dropped. What is dropped is counted, and the log itself says
// so. An [Unlimited] buffer grows on disk instead.
//
// Config.ReplaceAttr redacts values before they are buffered, for every front end.
//
// # When the process dies
//
// With a buffer directory (Config.BufferDir; the embedded master gives one) a record is safe once
// its log call has returned: after kill -9, too, the master or the next worker delivers it, and a
// panic anywhere in the program becomes a record with its stack.
//
// Without one, a process that is killed loses its unacknowledged records. What [Publisher.Close] or a
// fatal record cannot deliver goes to standard error. In the publisher of [FromEnv] an error also waits
// up to 20 ms for its acknowledgement, in case os.Exit follows; at most ten in a burst, then one a second.
//
// # Tests
//
// Package logtest gives a test what was logged as values.
//
// [guide to Go loggers]: https://github.com/logbraid/logbraid/blob/main/docs/guides/go-loggers.md
package publisher
