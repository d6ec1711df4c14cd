package jobs

// This file decides how far a read goes from the job that it names, and so what "last" means. Every read begins with one
// job: for "last" the newest, among those of the request's JobApps (see resolveByApps).
//
//	Job    UntilEnd  Follows  Committed  mode           who reads so
//	""                                   AllJobs
//	set    yes                           UntilEnd       --until-end, or a consumer with UntilEnd
//	other  no                            OneJob         "previous", or a job's number or ID
//	last   no        no       no         OneJob         a command
//	last   no        no       yes        LastCommitted  a consumer
//	last   no        yes      no         LastFollowed   a command with -f
//	last   no        yes      yes        LastOnward     a consumer with Follow
//
// A log directory acts on the mode in directory/job_locate.go. A consumer keeps its job across reads in consumer/dir_job.go.

// A Mode is which jobs a read covers.
type Mode int

// The modes.
const (
	AllJobs       Mode = iota
	OneJob             // the job alone
	UntilEnd           // the job alone, until all its records are in the log
	LastCommitted      // the job, up to what is committed now; the next read continues from the cursor into later jobs
	LastFollowed       // the job and later ones, which the filter selects: see [LaterThan]
	LastOnward         // the job and later ones, which are selected in log order: see [Onward]
)

// A Reading holds the properties of a read that decide its mode.
type Reading struct {
	Job       string // as in source.Request
	UntilEnd  bool   // the read ends when the job does
	Follows   bool   // it waits for new records
	Committed bool   // it returns cursors, which must not pass an unread record of a later job
}

// Mode applies the table above.
func (r Reading) Mode() Mode {
	switch {
	case r.Job == "":
		return AllJobs
	case r.UntilEnd:
		return UntilEnd
	case r.Job != "last":
		return OneJob
	case r.Follows && r.Committed:
		return LastOnward
	case r.Follows:
		return LastFollowed
	case r.Committed:
		return LastCommitted
	}
	return OneJob
}

// ContinuesIntoLaterJobs reports whether the jobs that begin after the first one are read too.
func (m Mode) ContinuesIntoLaterJobs() bool {
	return m == LastCommitted || m == LastFollowed || m == LastOnward
}
