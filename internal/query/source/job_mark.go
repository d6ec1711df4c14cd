package source

import "time"

// A JobMark is the end of a log just before a job starts. It lets the job find its own records, whatever times they carry.
// Request.Job would have to count everything written since, which delays the exit of a large job.
type JobMark struct {
	Time    time.Time
	NoLog   bool   // the directory had no log
	LogName string // "" if the log was unreadable
	End     Cursor // zero if the log was empty
	Rotated bool   // the cursor's file was complete, and only its HeadHash is set
}

// Request selects the records of the job that started after the mark, for Read on its directory. joined means that the job has
// used another job's collector.
func (m JobMark) Request(id string, joined bool) Request {
	return Request{Marked: &MarkedJob{Mark: m, ID: id, Joined: joined}}
}

// A MarkedJob holds the arguments of [JobMark.Request].
type MarkedJob struct {
	Mark   JobMark
	ID     string
	Joined bool
}
