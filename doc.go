// Package logbraid is the overview of this module, and has no code. logbraid writes one complete, ordered log from many
// processes: workers publish records over NATS, and a collector with a single writer routes them to files and consoles.
//
// The program that starts the workers, the master, runs the NATS server and the collector in its own process:
//
//	func main() { embedded.Main(run) } // the log goes to ./logs
//
//	func run(ctx context.Context, m *embedded.Master) error {
//		return m.Command(ctx, "w1", "./worker").Run() // logs its output and exit
//	}
//
// A worker in any language just prints. One in Go can connect its logger instead:
//
//	func main() { publisher.Main(run) }
//
//	func run(ctx context.Context, pub *publisher.Publisher) error {
//		pub.InstallLogrus(logrus.StandardLogger()) // or slog.SetDefault(slog.New(pub.SlogHandler()))
//		logrus.Info("table loaded")
//		return nil
//	}
//
// # Packages
//
//   - [github.com/logbraid/logbraid/pkg/embedded] is the master. Start here.
//   - [github.com/logbraid/logbraid/pkg/publisher] connects slog, logrus, zap or zerolog in a worker. It links no NATS server.
//   - [github.com/logbraid/logbraid/pkg/consumer] reads and follows the log.
//   - [github.com/logbraid/logbraid/pkg/record] has the record, its levels and filters.
//   - [github.com/logbraid/logbraid/pkg/logtest] captures records in tests.
//   - [github.com/logbraid/logbraid/pkg/collector] is the collector alone, for your own NATS server.
//   - [github.com/logbraid/logbraid/pkg/natsserver] has the connection settings for such a server.
//
// The command [github.com/logbraid/logbraid/cmd/logbraid] runs any program with a log, and searches and verifies logs.
//
// The manual has a [tutorial], the [guarantees] and the [settings].
//
// [tutorial]: https://github.com/logbraid/logbraid/blob/main/docs/start/tutorial.md
// [guarantees]: https://github.com/logbraid/logbraid/blob/main/docs/concepts/guarantees.md
// [settings]: https://github.com/logbraid/logbraid/blob/main/docs/reference/settings.md
package logbraid
