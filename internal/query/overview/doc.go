// Package overview says what stands in a log without showing all of it: whether every record arrives, how many there are of
// each level and worker, and which say the same thing.
//
//	group.go, groups.go  records that say the same thing
//	fold.go              what of a message is compared
//	message.go           message, stack and HTTP status of a record
//	normalize.go         dates, units and lists
//	stack.go             what of a stack trace is compared
//	activity.go          records by level and by worker, over time
//	watch.go             both, of a running log
//	table.go             as text for people
//	levels.go            which workers have taken a change of levels
package overview
