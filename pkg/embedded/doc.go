// Package embedded gives a program that starts worker processes one log for all of them. It runs a NATS server and the
// collector inside that program, the master, and needs nothing else to be installed.
//
//	m, err := embedded.FromEnv(ctx) // the log goes to ./logs
//	if err != nil {
//		return err
//	}
//	defer m.Close(ctx)
//	slog.SetDefault(slog.New(publisher.Default().SlogHandler())) // the master's own records
//	return m.Command(ctx, "w1", "./worker").Run()                // logs its output and exit, too
//
// [FromEnv] takes its settings from the LOGBRAID_ variables, [Start] from a [Config].
//
// # Workers
//
// [Master.Command] is [os/exec.CommandContext] for a worker in any language: it logs what the worker prints, and how it
// ends. A worker in Go can also log records with package publisher. To start processes in another way, give them
// [Master.WorkerEnv] and report their end with [Master.Exited].
//
// The server listens on 127.0.0.1, and each worker's token lets it publish its own records and nothing else. With
// Config.Listen, workers on other machines join over TLS.
//
// # When a process is killed
//
// The master delivers what a killed worker has logged, within a second. Workers outlive a killed master and buffer their
// records; the next master on the same directory gets them. What it needs for that is in Dir/.logbraid.
//
// # Shutting down
//
// Wait for the workers, then call [Master.Close]. It returns nil when all that they have logged is in the files.
package embedded
