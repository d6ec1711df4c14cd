// Package consumer reads the log from a program, for analytics, alerts and the like: a loop
// over records, which also reports what is missing. It reads a log directory, or over NATS.
//
//	c, err := consumer.Start(ctx, consumer.Config{Dir: "logs", Follow: true})
//	...
//	defer c.Close()
//	for rec, err := range c.Records(ctx) {
//		if err != nil {
//			fmt.Fprintln(os.Stderr, err) // a *Gap, mostly: the loop continues
//			continue
//		}
//		ms, _ := rec.Float("ms")
//		...
//	}
//
// Most programs need only that: a directory needs no server and no credentials. For other cases, set in [Config]:
//
//   - Durable, to resume after a restart; with ManualCommit if you store records in batches.
//   - Job and UntilEnd, to follow one job until it ends.
//   - The URL of the status page as Dir, to read from another machine.
//   - NATS instead of Dir, to receive records as they are published, or to share them within a Group. For an embedded
//     master, pass its ReaderEnv to [ConfigFromEnv]: its URL alone lacks the token.
//
// The main names are:
//
//   - [Start] opens a consumer with a [Config], which selects the source and the records.
//   - [Consumer.Records] iterates over the records.
//   - [Gap] is the error that reports missing records. The loop can continue after it.
//   - [Consumer.Commit] saves the position of a durable consumer or a group.
//
// The [consumer guide] has complete examples.
//
// A consumer never slows the collector down, and acknowledges nothing to a worker. If it is too slow in direct
// delivery, records are dropped for this consumer only, and counted.
//
// # What arrives
//
// The records of one run come in order, each once. Every record after the first one that reaches the consumer is
// accounted for:
//
//	seqs = records yielded or filtered out + Gap.Missed + Gap.Dropped
//
// There is no order between runs; rec.Time comes from each worker's own clock.
//
// Without Config.Dir a consumer sees what is published while it is connected. If the log is delivered
// through a stream, set Config.Delivery: then it can begin in the past, or where another process of
// its name stopped.
//
// The collector's own records, such as the start and end of a job and "worker vanished", are not published. They arrive
// only with Config.Dir, and no Gap reports them.
//
// [consumer guide]: https://github.com/logbraid/logbraid/blob/main/docs/guides/consumers.md
package consumer

// The files of this package:
//
//	consumer.go                Start, and the loop over records; the error that describes missing records
//	config.go                  Config, its filter, and reading it from the environment
//	parser.go                  turning consecutive lines into records
//	feedback.go                the warning for a follower that reads its own output
//	connect.go                 the connection to NATS, and the report of its outages
//	track.go                   validating and deduplicating batches from NATS, and finding gaps
//	direct.go, queue.go        direct delivery: a subscription, and the bounded queue between it and the reader
//	stream.go                  stream delivery: finding the log's streams, including those that are created later
//	stream_kind.go             the kinds of stream reader; begin here
//	stream_feed.go             reading one stream
//	stream_gaps.go             detecting purged messages, and a closed stream
//	stream_cursor.go           finding a feed's position, again after an error, and detecting a replaced stream
//	stream_truncation.go       detecting, at a durable reader's start, that the stream has lost its end
//	stream_prefetch.go         pulling messages ahead of the reader
//	stream_request.go          one pull request, and the statuses that answer it
//	stream_pace.go             how many to pull
//	stream_timeout.go          timeouts that allow for a slow link
//	stream_acks.go             acknowledging messages, keeping them in progress and giving them back
//	stream_commit.go           Commit
//	stream_partial.go          the position within a message, from the loop to the next process
//	stream_autosave.go         saving the position for a program that exits without Close
//	stream_checkpoint.go       the checkpoint, behind which the collector purges (see internal/input/source)
//	stream_holder.go           the server's consumer that keeps the checkpoint of a Durable or a Group
//	stream_role.go             reading with less, where a role or a limit requires that
//	stream_merge.go            merging the streams' messages in order
//	dir.go, dir_checkpoint.go  reading a log directory, and the checkpoint for that
//	dir_checkpoint_path.go     which checkpoint belongs to which file of the directory
//	dir_paths.go               resolving relative paths at the start
//	dir_job.go                 keeping the selected job across loops and restarts
//	dir_skipped.go             gaps for what a durable consumer has passed while it read another job
//	dir_merge.go               reading several directories or pages as one log
//	readahead.go               checkpoints for a loop that passes its records on to another process
//	errors.go                  the errors of a start, for errors.Is
//	deprecated.go              names that are kept for compatibility
