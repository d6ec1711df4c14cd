// Package wire defines the byte-level protocol between publishers and collectors: the end of a line, the header and subject
// of a message that carries lines, and the collector's reply. It does no I/O. docs/reference/wire-format.md documents what a
// client must implement.
//
// # Optional extensions
//
// [Batch] lists all keys of the header, and [Ack] all replies. [RollCall] has the fields of a roll call, and tasks.go the format
// in which a worker answers one that asks for open tasks.
//
// # Heartbeats
//
// Every 5 seconds, and sooner when its load changes, each collector publishes a [RollCall] on [LevelsSubject]. A worker whose
// batches have alive=1 answers on its own subject, unless a batch is in flight or it has published in the last 3 seconds:
//
//	Logbraid: 1 run=4FK7XQ2LMP first=4331 last=4330 count=0 dropped=2 oldest=0 crc=00000000 end=1 alive=1
//
// last and dropped are those of its last acknowledged batch. The message that really ends the run has no alive=1.
// heartbeat.go has the remaining rules.
//
// # Gathering
//
// A worker offers to gather with gathers=1. Only a master's collector accepts, with calls=1 in its ack, and only in direct
// delivery. The worker may then hold its next records for up to 250 ms. Before the collector commits anything else, it calls the
// worker: it sends the same ack again, to the same subject.
//
// The worker ignores a call while a batch is in flight. Otherwise it answers at once with a batch, or with a heartbeat if it holds
// no records. It adds gathers=1 to that answer if it wants further calls. The collector waits 20 ms for the answers, and writes
// their records in time order.
//
// # Changes of levels
//
// "logbraid level" publishes a JSON array to [LevelsSubject], once a second while a change is in effect:
//
//	[{"id":"K7QJ2M4WZ5","workers":["w*"],"levels":"etl.load=debug","seconds":597.2}]
//
// A worker logs at these levels until the seconds have passed, or an empty array arrives. "seconds":0 ends one change.
package wire
