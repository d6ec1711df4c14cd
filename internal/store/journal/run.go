package journal

import "github.com/logbraid/logbraid/internal/base/verdict"

// Run is the collector's state of one run.
type Run struct {
	// Subject is the subject that the run is bound to.
	Subject string `json:"subject,omitempty"`
	// Last is the last committed seq. Of the seqs up to it, Dropped were dropped by the publisher and Lost never arrived.
	// Excess were reported as dropped, but are in the files. So Last-Dropped-Lost+Excess records were written, less Unseen.
	Last    uint64 `json:"last"`
	Dropped uint64 `json:"dropped,omitempty"`
	Lost    uint64 `json:"lost,omitempty"`
	Excess  uint64 `json:"excess,omitempty"`
	// Early is how many of the lost records are at the start of the run.
	Early uint64 `json:"early,omitempty"`
	// Unseen counts the seqs that were assigned before this log saw the run. They are not written here either.
	Unseen uint64 `json:"unseen,omitempty"`
	// Skipped holds the most recent ranges of unseen seqs, in a log of a failover pair.
	Skipped verdict.Spans `json:"skipped,omitempty"`
	// Alive is set if the run has promised heartbeats. Vanished is set if they have stopped although the run has not ended.
	Alive    bool `json:"alive,omitempty"`
	Vanished bool `json:"vanished,omitempty"`
	// Silent is set if nothing has arrived for as long as it takes a run to vanish, but no heartbeat could be expected.
	Silent bool `json:"silent,omitempty"`
	// Ended is set once the run's closing statement is committed.
	Ended bool `json:"ended,omitempty"`
	// Incident is the cause, such as a killed relay, if the run's last record reports missing records. The count is in the
	// verdict.History.
	Incident verdict.Cause `json:"incident,omitempty"`
	// Rebuilt is set if Last was taken from the log files, or if another log may have received records since. What was
	// dropped or lost before the next record is then unknown.
	Rebuilt bool `json:"rebuilt,omitempty"`
	// Gone is set in the commit that removes the run from the table.
	Gone bool `json:"gone,omitempty"`
	// Seen is when the run was last active, in Unix seconds. If it is 0, State.Apply sets it to the time of the entry.
	Seen int64 `json:"seen,omitempty"`

	Settled verdict.Settled `json:"settled,omitzero"`
	// Found is the time of the last unsettled loss; see [State.Stamp]. It is 0 if there is none, or if the loss is not dated
	// yet.
	Found int64 `json:"found,omitempty"`
	// Quiet is the time, on the same clock, since which an open run has not responded. It is 0 while the run responds.
	Quiet int64 `json:"quiet,omitempty"`
}

// RunState is a Run with its id.
type RunState struct {
	ID string `json:"id"`
	Run
}
