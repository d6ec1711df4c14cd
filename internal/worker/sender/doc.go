// Package sender delivers the records in a buffer to the collector. It sends one batch at a time, and resends the same
// bytes until they are acknowledged. A running publisher uses it for its own buffer; [Drain] uses it for the buffers of
// dead processes.
//
//	link.go       the connection and its reply inbox
//	sender.go     the oldest batch, and the end of the run
//	message.go    retries of one message
//	window.go     smaller batches during and after an outage
//	reject.go     batches that the collector or the server rejects
//	heartbeat.go  heartbeats of an idle worker
//	stream.go     acknowledgements from a JetStream stream instead of the collector
//	drain.go      buffer files without an owner
//	crash.go      the crash output of their owners
package sender
