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

// The way of a record through this package:
//
//	internal/input/source            messages from a NATS subscription or a JetStream stream, in a bounded queue
//	  |
//	  v                        the writer: one goroutine that owns all files
//	writer.go    step          take what waits as one group
//	check.go     admit         does the message hold together, whose is it; one that lies is kept aside
//	order.go     judge         write it, know it already, want older ones first, or reject it
//	own.go       writeForeign  a message without the header
//	route.go     route         which handlers want which lines
//	handler_*.go take          append to a file's buffer
//	  |
//	  v
//	internal/store/logdir Commit     one line in the journal, one write per file; rotation, fsync by policy
//	  |
//	  v
//	writer.go    committed     only now: numbers, console, user handlers, acknowledgements
//
// Beside the way stand the runs (runs.go), what the collector itself has to say (notes.go), and its numbers (stats.go).
// The verdict (verdict.go) rests on the runs, on what is left of evicted ones (evict.go), on incidents (history.go), on
// whether silent workers are still there (presence.go, rollcall.go), and on stuck buffer files (buffers.go). A finding ends
// with the records of its time (expire.go), or when a person accepts it (accept.go).
//
// When a commit fails, nothing of it counts: files and table go back to the last commit together, nothing
// is acknowledged, and publishers send again. What nobody sends again (foreign messages, the
// collector's own records) the collector keeps until it is written.
//
// Nothing that a message holds is parsed further than its way demands: a JSON file without filters gets a
// batch as it came, filters by level and logger look at fixed offsets of each line's head, and only text and
// other formats read the record.
