// Package overview summarizes a log: its verdict, and its records by level, worker and field. The status page, top and a job's
// progress line show these summaries. Error groups are in package groups.
//
//	watch.go, view.go      follows a growing log, and takes snapshots of it; view_idle.go reuses its workers
//	activity.go            records by level and by worker, over time
//	worker_endings.go      which workers failed
//	worker_jobs.go         the jobs that a worker took part in
//	worker_order.go        the order of workers in a view
//	worker_eviction.go     which workers are forgotten when there are too many
//	timeline.go            the runs of each worker; the processes that share a run
//	values.go              fields and their most common values
//	directories.go         counters, verdict and files of directories, with or without a collector
//	remote.go              the same, and the open tasks, through the status pages of other machines
//	marks.go               their muted and resolved groups
//	availability.go        which of those pages answer
//	remote_verify.go       verifying a log through its page, on both sides
//	context.go             the records around an error or a death
//	context_process.go     the earlier records of its process, where several share a run
//	jobs.go                job endings, durations and open tasks as text
package overview
