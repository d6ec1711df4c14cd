// Package embedded gives a program that starts worker processes one log for all of them. It runs a NATS server and the
// collector inside that program, the master, and needs nothing else to be installed.
//
//	func main() { embedded.Main(run) } // logs to ./logs, with the error that run returns
//
//	func run(ctx context.Context, m *embedded.Master) error {
//		slog.SetDefault(slog.New(publisher.Default().SlogHandler())) // the master's own records
//		return m.Command(ctx, "load", "./worker").Run()              // logs its output and exit, too
//	}
//
// Most programs need only that: [Main], and [Master.Command] for each worker. A worker in Go calls [publisher.Main].
// The other ways to start a master are:
//
//   - [MainWith], for settings in code, such as your own handlers (Config.Extra), formats or redaction.
//   - [FromEnv], if the program handles signals and its exit itself. Call [Master.Close] at the end.
//   - [Start], for the same with a [Config], or for several masters, as in tests. Log with [Master.Publisher]:
//     Start does not set [publisher.Default].
//
// Only Main and MainWith can send to an external NATS server instead of running one. If you need such a server and your own
// signal handling, use [publisher.New] without a master. To read the log, use package
// [github.com/logbraid/logbraid/pkg/consumer]. Names that are marked as plumbing serve logbraid's own commands.
//
// The [embedding guide] has more examples. Before you import this package, read the next two sections.
//
// # Debug routes on the default HTTP mux
//
// The NATS server imports net/http/pprof and expvar, so importing this package registers /debug/pprof/ and /debug/vars on
// [net/http.DefaultServeMux]. A program that serves that mux, as http.ListenAndServe(addr, nil) does, exposes its profiles
// and its command line without authentication. A route cannot be removed: serve your own mux, from http.NewServeMux.
// None of logbraid's servers has these routes.
//
// # The relay process
//
// By default [Master.Command] starts this executable a second time, as a relay that reads the worker's output and outlives
// a killed master. The relay must not run your package initializers, so it marks them as done in the Go runtime's private
// data, which it reaches through go:linkname. Only the relay process does that. It costs one process for each worker.
//
// Config.NoRelay reads the output in the master instead. The build tag logbraid_norelay does the same for every master, and
// leaves the code that uses go:linkname out of the binary. Either way a worker's output ends with the master: what is still
// in the pipe is lost, and the worker's next write to it fails, usually with SIGPIPE. Records that a worker logs with
// package publisher are not affected.
//
// Some initializers can still run in a relay: constructors in C, packages that import neither time nor os, directly or
// not, and the packages of a module that is named like a directory of the standard library, such as crypto.
//
// # Memory
//
// While the master runs a collector, the process holds a heap ballast of 32 MiB; see [collector.Start].
//
// # Relative paths
//
// A master resolves its log directory, buffer directory, handlers and token files at its start, and runs an alert
// command in the working directory of that time. A later os.Chdir changes none of them, even for a takeover.
//
// # Workers
//
// [Master.Command] is [os/exec.CommandContext] for a worker in any language: it logs what the worker prints, and how it
// ends. A worker in Go can also log records with package publisher. To start processes in another way, give them
// [Master.WorkerEnv] and report their end with [Master.Exited]. If a library starts them, call [Master.Setenv].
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
// Without [Main], wait for the workers, then call [Master.Close]. It returns nil when all that they have logged is in the files.
//
// [embedding guide]: https://github.com/logbraid/logbraid/blob/main/docs/guides/go-master.md
package embedded

// The files of this package.
//
// Starting and stopping:
//
//	main.go                     Main and MainWith: signals, run's result and the exit code
//	env.go, configure.go        the process's master, with the environment's settings and the program's changes to them
//	config.go                   Config, and the collector's and publishers' settings that follow from it
//	master.go                   Master and Start
//	host_adapter.go             what the logbraid command needs of a Master beyond its public API
//	close.go                    waiting for delivery, and shutting down
//	errors.go, deprecated.go    the errors; names kept for compatibility
//
// The four modes, which differ in where the log is:
//
//	mode.go                     their interface, and how one is chosen
//	mode_leader.go              this master has the log directory
//	mode_standby.go, share.go   another job's master has it; how that master answers
//	mode_nested.go              the wrapper or master that started this one has it
//	mode_remote.go              the log is behind another server
//	mode_local.go               what leader, standby and nested masters have in common
//	mode_follower.go            what standby and nested masters have in common
//
// The leader's use of its NATS server, which is in internal/broker/server:
//
//	store.go                    restarting the server when JetStream's store fails
//	join.go                     the listen address, and the join token for workers on other machines
//	hub.go                      the hub's address, and reporting when it is unreachable
//	state.go                    the master's files in Dir/.logbraid
//
// Workers, from start to end:
//
//	workerenv.go, setenv.go     a worker's environment; making it that of this process
//	command.go, command_tee.go  starting it and logging its ending; passing its output on
//	command_stop.go             stopping it when its context ends
//	command_env.go              combining its environment with the caller's changes
//	command_fields.go           redacting the fields of its printed lines
//	reaper.go                   delivering the buffer of a dead worker
//	deaths.go, exit_states.go   logging how it ended; the files that make this exactly-once
//	pending_deaths.go           deciding when that is logged
//	earlier_deaths.go           logging it under its own job, if that has ended before this one
//	death_forwarder.go          sending its buffer and its ending to another server
//
// The master's own records:
//
//	publishers.go               publishers in this process
//	console.go                  printing their warnings while the collector is elsewhere
//	job_records.go              the start and end of the job
//	exit.go                     the end of the job at an exit through logrus
//	crash.go                    the master's own crash
