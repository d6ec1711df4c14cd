// Package export delivers the committed log to other systems. It reads the log's files after they are written, so a slow or
// unavailable receiver never blocks the writer.
//
//	client.go    HTTP POST: redirects, and errors without secrets; retry delays and Retry-After
//
// Alerts use that file for at-most-once delivery of messages. An Exporter uses it for at-least-once delivery of
// records to a Sink:
//
//	exporter.go  the loop: read, send, retry, finish
//	batch.go     isolates the records that a receiver refuses
//	throttle.go  shrinks a request that is too large ever to pass a rate limit
//	cutoff.go    leaves old records out of a new export
//	progress.go  tracks what is durable at the receiver, and what to resend after it crashes; where a reader resumes
package export
