//go:build unix

// Package harness runs real child processes for tests: the test binary, re-executed in a role, or a built command.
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
// The roles are server (a nats-server), collector (pkg/collector), master (pkg/embedded) and worker (pkg/publisher with a
// chosen front end, and a ledger for the checker). A test package adds its own in Main. Each role prints "ready {json}" on
// stdout and reads commands (stop, stats, ...) from stdin. It exits when stdin closes, so that nothing outlives the test
// process.
//
// A test waits with Until, Process.WaitLine and Process.Wait. Their deadline only guards against hangs. Proxy sits between a
// client and a server and injects network faults. Traced uses ptrace to kill a role at its n-th system call, or to fail or
// delay that call.
package harness
