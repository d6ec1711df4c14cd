// Package consumer lets a program read the log, for example for analytics or alerts. You loop over the records, and the
// loop also tells you if any are missing.
//
// Most programs read the log directory, which needs no server and no credentials:
//
//	c, err := consumer.Start(ctx, consumer.Config{Dir: "logs", Follow: true})
//	if err != nil {
//		return err
//	}
//	defer c.Close()
//	for rec, err := range c.Records(ctx) {
//		if err != nil {
//			fmt.Fprintln(os.Stderr, err) // usually a *Gap, after which the loop continues
//			continue
//		}
//		fmt.Println(rec.Worker, rec.Msg)
//	}
//
// [Start] opens the consumer, [Consumer.Records] is the loop, and a [Gap] reports missing records. For other needs,
// change the [Config]:
//
//   - To resume after a restart, set [Config.Durable]. If you store records in batches, also set [Config.ManualCommit],
//     and call [Consumer.Commit] after each batch.
//   - To follow one job until it ends, set [Config.Job] and [Config.UntilEnd]. A job is one start of a master or of
//     "logbraid run", with all its workers.
//   - To read from another machine, set [Config.Dir] to the URL of the status page that the master or collector serves.
//   - To receive records as they are published, set [Config.NATS] instead of Dir. Several consumers can then share the
//     work as a [Config.Group].
//
// The [consumer guide] has complete examples.
//
// # What arrives
//
// A run is one life of a worker process. The records of a run arrive in order. Only a durable consumer or a group can
// get a record twice. If records of a run are missing between two that arrive, a Gap counts them.
//
// There is no order between runs, and a record's time comes from its worker's own clock.
//
// # Reading over NATS
//
// By default, a consumer over NATS sees only what is published while it is connected. That is direct delivery. If the
// consumer is too slow, it misses records, which a Gap counts. The log still has them. A consumer never slows the
// collector down, and acknowledges nothing to a worker.
//
// In stream delivery, the server stores the records in a JetStream stream. If your log works that way, set
// [Config.Delivery] to "stream". The consumer can then begin in the past, or resume after a restart.
//
// To connect to an embedded master, pass the result of its ReaderEnv method to [ConfigFromEnv]. The master's URL alone
// is not enough, because its server requires a token.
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
//	feedback.go                the notice for a follower that reads its own output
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
