// Package remotelog implements [source.Source] for a log on another machine, behind its status page. Each method that needs the
// files calls the same method there. Package remote carries the calls.
//
// A filter travels in parsed form. As text, "yesterday" would depend on each machine's clock and time zone. A page rejects an
// unknown argument, since ignoring a condition would give a wrong result.
//
// For "verify", each page sends ranges of seqs and its findings. Verdicts cannot be added up, because one log fills another's
// gaps. Pages are queried concurrently, but their results are combined in the order of the sources, so ties are broken the same
// way each time.
//
// After each block of committed text, a page sends an opaque position. After a disconnect the reader resumes there, and drops the
// frames that it already has. A page sends heartbeats for as long as it can list its directory.
//
// The format that versions share:
//
//	calls.go    the calls, with their arguments and results
//	request.go  how a Request travels
//	frames.go   records and notes
//	errors.go   the errors that keep their identity
//
// The reader's side:
//
//	source.go  opening a page; jobs.go asks it about jobs
//	client.go  making a call; follower.go lets it retry as long as a follower
//	read.go    receiving records
//	resume.go  calling again after an interruption; replay.go drops what then comes twice
//	refine.go  the conditions that a page cannot apply
//
// The page's side:
//
//	serve.go          routing calls to sources
//	serve_records.go  sending records
package remotelog
