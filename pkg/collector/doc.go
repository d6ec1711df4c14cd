// Package collector writes the log. It takes the records that publishers send to a NATS server, and writes each once and
// in its process's order to files, consoles and handlers of your own.
//
//	c, err := collector.Start(ctx, collector.Config{
//		Dir:      "logs",
//		NATS:     natsserver.Config{URL: "nats://127.0.0.1:4222"},
//		Handlers: []string{"json://logs/app.jsonl?rotate=100MiB", "console://stderr?level=warn"},
//	})
//	if err != nil {
//		return err
//	}
//	<-ctx.Done()
//	return c.Close(context.Background())
//
// This is the command "logbraid collect" inside your program, for a NATS server that you run. Package embedded starts a
// collector together with a server, and most programs want that.
//
// A record is acknowledged to its publisher once it is in all its files. The main names are:
//
//   - [Start] starts a collector with a [Config], and [Collector.Close] stops it.
//   - [UserHandler] passes written records to your own function.
//   - [Collector.Stats] returns the counters and the [Verdict], which reports whether the log holds every record.
//
// The manual describes the [handler URLs] and how to use an [external server].
//
// [handler URLs]: https://github.com/logbraid/logbraid/blob/main/docs/reference/handlers.md
// [external server]: https://github.com/logbraid/logbraid/blob/main/docs/guides/own-nats.md
package collector

// The path of a record through this package:
//
//	internal/input/source      messages from a NATS subscription or a JetStream stream, in a bounded queue
//	  |
//	  v                        the writer: one goroutine that owns all files
//	writer.go    step          take the queued messages as one group
//	check.go     admit         validate a batch and find its run; an invalid one goes to rejected.jsonl
//	order.go     judge         write it, skip a duplicate, request older records first, or reject it
//	own.go       writeForeign  a message without the header
//	route.go     route         match lines to handlers
//	handler_*.go take          append to a file's buffer
//	  |
//	  v
//	internal/store/logdir      Commit: one journal line, one write per file; rotation, fsync by policy
//	  |
//	  v
//	writer.go    committed     only after that: counters, console, user handlers, acknowledgements
//
// The other files hold the run table (runs.go), the collector's own records and diagnostics (notes.go), and its counters
// (stats.go). The verdict (verdict.go) is computed from the runs, the totals of evicted runs (evict.go), incidents
// (history.go), heartbeats (presence.go, rollcall.go), and stuck buffer files (buffers.go). A finding ends when retention
// deletes the records of its time (expire.go), or when a person accepts it (accept.go).
//
// When a commit fails, the files and the run table roll back to the last commit together. Nothing is acknowledged, and
// publishers retry. The collector keeps what will not be resent (foreign messages, its own records) until it is written.
//
// A message is parsed only as far as its handlers need. A JSON file without filters gets the batch unchanged. Filters by level
// and logger read fixed offsets at the start of each line. Only text and custom formats parse the whole record.
