// Package overview says what stands in a log without showing all of it: whether every record arrives, how many there are of
// each level and worker, and which say the same thing.
//
//	group.go, groups.go  records that say the same thing
//	fold.go              what of a message is compared
//	message.go           message, stack and HTTP status of a record
//	cause.go             the different messages of a group, and which of them is a new cause
//	pattern.go           what of those is compared
//	variants.go          words that vary, such as names
//	expression.go        regular expressions that are tried on every record
//	shapes.go            texts that differ only in digits are folded once
//	members.go           the records of one group
//	summary.go           the groups at the end of a job, in bounded time
//	normalize.go         dates, units and lists
//	stack.go             what of a stack trace is compared
//	activity.go          records by level and by worker, over time
//	workers.go           which workers failed, and their order
//	timeline.go          the runs of each worker
//	values.go            fields and their commonest values
//	histogram.go         records over any span of time
//	watch.go, view.go    all of that for a log as it grows
//	directories.go       numbers and verdict of directories, with or without a collector
//	files.go             the log's files and their sizes
//	context.go           the records around an error or a death
//	table.go             as text for people
package overview
