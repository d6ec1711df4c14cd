// Package embedded is a master that needs nothing else: a NATS server, the
// collector and the log files of one directory, inside the process that starts
// the workers.
//
//	m, err := embedded.FromEnv(ctx) // or Start, with a Config
//	...
//	defer m.Close(ctx)
//	err = m.Command(ctx, "w1", "./worker").Run()
//
// The server listens on 127.0.0.1, and lets in only workers with a token: each worker may publish its own records and
// nothing else. With Config.Listen, workers on other machines join over TLS.
//
// # What survives
//
// Everything that a successor needs stands in Dir/.logbraid: the port, the
// tokens, the workers' buffers, the collector's journal. A master that was killed
// and is started again on the same directory takes all of it up; its workers,
// which have lived on meanwhile, reconnect and send what they hold. The buffer of
// a worker that died is sent by the master, under the worker's old run, within a
// second.
//
// # Files
//
//	config.go     what can be set
//	master.go     Start, and what a running master offers
//	env.go        FromEnv, and the LOGBRAID_ variables
//	command.go    a worker process, its output and its exit
//	workerenv.go  a worker's environment
//	publishers.go the master's own records
//	close.go      the end, in order
//	server.go     the server
//	hub.go        another server, where all may be read as well
//	auth.go       who may do what
//	tokens.go     old tokens are removed
//	join.go       workers on other machines
//	reader.go     who reads along
//	store.go      starting the server again when its disk was full
//	state.go      the files under Dir/.logbraid
//	restore.go    which are put back when the directory is deleted
//	leftovers.go  buffers of workers that died are delivered
//	deaths.go     the record that says how a worker ended
//	notes.go      which is logged once, even if the master is killed
//	crash.go      the master's own panic
package embedded
