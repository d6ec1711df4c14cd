//go:build unix

// Package harness runs the tests' real processes: the test binary, or the long runs' command, started again in a role.
//
//	func TestMain(m *testing.M) { harness.Main(m.Run, nil) }
//
//	func TestServerKilled(t *testing.T) {
//		r := harness.External(t, harness.CollectorSpec{}) // or Embedded: a master with its own server
//		worker := r.Worker("w1", harness.WorkerSpec{})
//		r.Server.Kill()
//		worker.Log(5000)
//		r.Server.Restart()
//		r.Finish(worker)
//		r.Check()
//	}
//
// Roles: server (a nats-server), collector (pkg/collector), master (pkg/embedded), worker (pkg/publisher behind a chosen front
// end, with a ledger for the checker); a test package adds its own in Main. Each role says "ready {json}" on its standard
// output, answers commands on its standard input (stop, stats, ...), and ends when that input ends, so that nothing survives the
// test process.
//
// A test waits for things with Until, Process.Line and Process.Wait: polling or blocking, with a deadline that is only a guard
// against hanging. Proxy stands between a client and a server and breaks their connection; Trace (trace_linux_amd64.go) stops,
// fails or delays chosen system calls of a role, by number.
package harness
