// Package export delivers the committed log to other systems. It reads the log's files behind the writer, so a slow or absent
// receiver holds up nothing.
//
//	cursor.go    where a reader resumes
//	retry.go     Retry-After
//	client.go    HTTP POST: redirects, and errors without secrets
//
// Alerts use these three at most once per message. An Exporter uses them at least once per record, and feeds a Sink:
//
//	exporter.go  read, send, retry, finish
//	batch.go     isolate the records that a receiver refuses
//	progress.go  what is safe at the receiver, and what is resent after its crash
package export
