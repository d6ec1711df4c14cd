package job

import "github.com/logbraid/logbraid/internal/worker/ending"

// A CommandEnd is a supervisor's report of how one of a job's commands ended.
type CommandEnd struct {
	OutputRun    string             // the run in which the command's output was logged, or ""
	Exit         *ending.ProcessEnd // nil if the command was not waited for
	AlreadyShown bool               // the supervisor's own exit status already shows it to the user
}
