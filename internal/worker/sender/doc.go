// Package sender carries what a buffer holds to the collector: one batch at a time, the same bytes
// again until they are acknowledged. A living publisher uses it for its own buffer, and [Drain] for
// those of processes that are gone.
//
//	link.go     the connection, and where answers come in
//	sender.go   the oldest batch, and the end of the run
//	message.go  one message, until there is an answer
//	window.go   smaller batches during and after an outage
//	reject.go   batches that the collector or the server refuses
//	heartbeat.go  signs of life of an idle worker
//	stream.go   what is different when a JetStream stream answers, and not the collector
//	drain.go    buffer files without an owner
//	crash.go    why their owners ended
package sender
