// Package vm tests logbraid on a kernel's NFS, and with systemd as PID 1.
//
// The tests format a disk and install services, so they run only in the virtual machine that this boots:
//
//	.ci/full vm
//
// The guest has one emulated CPU, and the tests share a quota, so they run one at a time.
//
// NFS 3 and 4 have a Linux server on XFS and two clients. The tests fill a quota under Go, Python and "logbraid run".
// The second client follows the log, is refused by a live holder, and takes over from a killed one.
//
// The systemd tests cover restarts of a shell loop, a Python pool, Gunicorn and the collector, socket activation, and a
// child's out-of-memory kill.
//
// An outage of the server stalls a whole Go program whose buffer is on NFS, because the buffer is a mapped file, and the
// runtime cannot preempt a goroutine that waits in a page fault. With several CPUs, expect the other goroutines to stop at
// the next garbage collection. TCP's backoff makes the stall outlast the outage.
//
// A slow trickle of records costs several NFS calls for each, and an idle worker about ten calls a second. That is because
// each commit and heartbeat reaches the server at once, whereas the client batches the writes to a plain file.
package vm
